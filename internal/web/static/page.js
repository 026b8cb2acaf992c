// Keeps the page up to date, shows times in the time zone of the viewer, copies commands, and opens the search with
// the / key.
'use strict';
(() => {
  const main = document.getElementById('main');
  const offline = document.getElementById('offline');
  const live = document.getElementById('live');

  // Times

  const format = (options) => new Intl.DateTimeFormat(undefined, { hourCycle: 'h23', ...options });
  const clock = format({ hour: '2-digit', minute: '2-digit', second: '2-digit' });
  const weekday = format({ weekday: 'short', hour: '2-digit', minute: '2-digit' });
  const day = format({ day: 'numeric', month: 'short' });
  const date = format({ day: 'numeric', month: 'short', year: 'numeric' });
  const exact = format({ dateStyle: 'full', timeStyle: 'long' });

  // spoken returns a time the way people say it: 03:12:07, Tue 18:02, 3 Dec or 3 Dec 2025.
  function spoken(time) {
    const now = new Date();
    const days = (new Date(now).setHours(0, 0, 0, 0) - new Date(time).setHours(0, 0, 0, 0)) / 86400000;
    if (days < 0.5 && days > -0.5) return clock.format(time);
    if (days > 0 && days < 6.5) return weekday.format(time);
    return (time.getFullYear() === now.getFullYear() ? day : date).format(time);
  }

  function showTimes(root) {
    for (const element of root.querySelectorAll('time')) {
      const time = new Date(element.dateTime);
      element.textContent = spoken(time);
      element.title = exact.format(time);
    }
  }

  // Commands

  function addCopyButtons(root) {
    for (const code of root.querySelectorAll('pre code, code.command')) {
      const button = document.createElement('button');
      button.type = 'button';
      button.className = 'copy';
      button.textContent = 'Copy';
      button.title = 'Copy ' + code.textContent;
      const both = document.createElement('span');
      both.className = 'with-copy';
      code.replaceWith(both);
      both.append(code, button);
    }
  }

  // copy reports whether it has put the text of an element into the clipboard. If not, the text stays selected.
  async function copy(code) {
    try {
      await navigator.clipboard.writeText(code.textContent);
      return true;
    } catch {
      getSelection().selectAllChildren(code); // browsers offer navigator.clipboard only to HTTPS pages and on localhost
      return document.execCommand('copy');
    }
  }

  document.addEventListener('click', async ({ target }) => {
    if (!target.matches?.('.copy')) return;
    target.textContent = (await copy(target.previousElementSibling)) ? 'Copied' : 'Selected';
    setTimeout(() => (target.textContent = 'Copy'), 2000);
  });

  function prepare(root) {
    showTimes(root);
    addCopyButtons(root);
  }

  // Live updates

  let shown = location.search; // the choices with which the tables were last loaded

  const flash = (element) => {
    if (element.dataset?.version === undefined || shown !== location.search) return; // after sorting, new rows are no news
    element.classList.add('flash');
    element.addEventListener('animationend', () => element.classList.remove('flash'), { once: true });
  };

  const callbacks = {
    beforeAttributeUpdated: (name) => name !== 'open', // leave unfolded lists open
    afterNodeAdded: flash,
    beforeNodeMorphed: (old, next) => {
      if (old.id && old.id === next.id && old.dataset.version !== next.dataset.version) flash(old);
      // Leave fields alone while somebody types, and keep the highlight of a row that has just changed.
      if (old === document.activeElement && old.matches('input')) return false;
      if (old.classList?.contains('flash')) next.classList.add('flash');
      return true;
    },
  };

  // The server sends an event at least every 5 seconds. If it is silent for this long, it hangs. In milliseconds.
  const patience = 15000;

  let loading = false;
  let again = false;

  // refresh loads this page again and changes only what is different.
  async function refresh() {
    if (loading) {
      again = true;
      return;
    }
    loading = true;
    try {
      const wanted = location.search;
      const answer = await fetch(location.href, { cache: 'no-store', signal: AbortSignal.timeout(patience) });
      if (answer.status === 401) return location.reload(); // the token has changed
      const next = new DOMParser().parseFromString(await answer.text(), 'text/html');
      if (wanted !== location.search) return; // the viewer has chosen something else, and the next refresh is due
      prepare(next);
      Idiomorph.morph(main, next.getElementById('main'), { callbacks });
      shown = wanted;
      document.title = next.title;
      connected(true);
    } catch {
      connected(false);
    } finally {
      loading = false;
      if (again) {
        again = false;
        refresh();
      }
    }
  }

  function connected(yes) {
    offline.hidden = yes;
    if (live) live.hidden = !yes;
  }

  let events;
  let retry;

  // listen opens the stream of events. Hidden pages close it, because a browser opens only six connections to a server.
  function listen() {
    clearTimeout(retry);
    events?.close();
    if (document.hidden) return;
    events = new EventSource('/live');
    events.onmessage = () => {
      expectEvent();
      refresh();
    };
    events.onerror = listenAgain;
    expectEvent();
  }

  function expectEvent() {
    clearTimeout(retry);
    retry = setTimeout(listenAgain, patience);
  }

  function listenAgain() {
    clearTimeout(retry);
    events.close();
    refresh(); // finds out whether the server is gone, or only has too many viewers
    retry = setTimeout(listen, 3000);
  }

  // Tables: links that sort, filter or turn the page change only the URL, so that the focus and the scroll position stay.

  function choose(url) {
    history.pushState(null, '', url);
    refresh();
  }

  main.addEventListener('click', (event) => {
    const link = event.target.closest('a[data-view]');
    if (!link || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    choose(link.href);
    if (link.rel) document.getElementById(link.id.replace(/previous$|next$/, 'controls'))?.scrollIntoView({ block: 'nearest' });
  });

  main.addEventListener('submit', (event) => {
    if (!event.target.matches('.controls form')) return;
    event.preventDefault();
    choose('?' + new URLSearchParams(new FormData(event.target)));
  });

  addEventListener('popstate', refresh);

  // Search

  const search = document.querySelector('.search');
  const field = search?.querySelector('input');
  const hits = document.getElementById('hits');

  function closeHits() {
    hits.hidden = true;
  }

  async function find() {
    const text = field.value.trim();
    if (!text) return closeHits();
    const answer = await fetch('/search?list=1&q=' + encodeURIComponent(text), { signal: AbortSignal.timeout(patience) });
    if (!answer.ok || field.value.trim() !== text) return; // the viewer has typed more meanwhile
    const next = new DOMParser().parseFromString(await answer.text(), 'text/html');
    hits.replaceChildren(...next.getElementById('found').children);
    hits.hidden = false;
  }

  // move sets the focus to the next or previous search result. The search field comes before the first one.
  function move(by) {
    const stops = [field, ...hits.querySelectorAll('a')];
    stops[(stops.indexOf(document.activeElement) + by + stops.length) % stops.length].focus();
  }

  document.addEventListener('keydown', (event) => {
    if (!search || event.ctrlKey || event.metaKey || event.altKey) return;
    const inside = search.contains(document.activeElement);
    if (event.key === '/' && !document.activeElement.matches('input')) {
      field.focus();
      field.select();
    } else if (event.key === 'Escape' && inside) {
      closeHits();
      field.blur();
      main.focus({ preventScroll: true });
    } else if (inside && !hits.hidden && (event.key === 'ArrowDown' || event.key === 'ArrowUp')) {
      move(event.key === 'ArrowDown' ? 1 : -1);
    } else {
      return;
    }
    event.preventDefault();
  });

  prepare(main);
  const zone = document.getElementById('zone');
  if (zone) zone.textContent = ' · times in ' + exact.resolvedOptions().timeZone;
  if (search) {
    let typing;
    field.addEventListener('input', () => {
      clearTimeout(typing);
      typing = setTimeout(find, 80);
    });
    search.addEventListener('focusout', (event) => {
      if (!search.contains(event.relatedTarget)) closeHits();
    });
    document.addEventListener('visibilitychange', listen);
    listen();
  }
})();
