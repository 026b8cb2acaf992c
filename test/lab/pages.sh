# shellcheck shell=bash
# Reads the code blocks of the manual, so that a test runs them as they are written. $LAB/used-blocks records which ones
# the test has asked for. Name a page by the same path in all calls.

codeblocks=$(cd "$(dirname "${BASH_SOURCE[0]}")/codeblocks" && pwd)

# fenced_lines PAGE prints each line of each fenced block as HEADING, tab, number of the block in its section, tab, text.
fenced_lines() { go run -C "$codeblocks" . <"$1"; }

# block PAGE HEADING [N] prints the Nth (or first) block between this heading and the next, and fails if there is none.
# Bash ignores a failure of $(block ...) in the arguments of a command, so assign the text to a variable first.
block() {
  fenced_lines "$1" | PREFIX=$2$'\t'${3:-1}$'\t' awk '
    index($0, ENVIRON["PREFIX"]) == 1 { found = 1; print substr($0, length(ENVIRON["PREFIX"]) + 1) }
    END { exit !found }
  ' || { echo "$1 has no block ${3:-1} below the heading \"$2\"" >&2; return 1; }
  printf '%s\t%s\t%s\n' "$1" "$2" "${3:-1}" >>"$LAB/used-blocks"
}

# skip_block PAGE HEADING N REASON records a block that the test leaves out, and prints the reason on standard error.
skip_block() {
  block "$1" "$2" "$3" >/dev/null && echo "left out: $1, \"$2\", block $3: ${4:?give a reason}" >&2
}

# unused_blocks PAGE... fails and lists the blocks of these pages that neither block nor skip_block has recorded.
unused_blocks() {
  local page heading n lines code=0
  for page; do
    lines=$(fenced_lines "$page") || return 1
    while IFS=$'\t' read -r heading n; do
      [[ $heading ]] || continue
      grep -qsxF "$page"$'\t'"$heading"$'\t'"$n" "$LAB/used-blocks" && continue
      echo "neither run nor left out: $page, \"$heading\", block $n" >&2
      code=1
    done < <(cut -f1,2 <<<"$lines" | uniq)
  done
  return "$code"
}
