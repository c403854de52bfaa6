// Reads pages that show the present again, and replaces their main part. Without this script everything works, but stands still.
const seconds = Number(document.querySelector('main')?.dataset.refresh)
const isInUse = main =>
  main.querySelector('details[open]') || (main.contains(document.activeElement) && document.activeElement.matches('input, select, textarea, summary'))
if (seconds > 0) setInterval(async () => {
  const main = document.querySelector('main')
  if (document.hidden || isInUse(main)) return
  try {
    const answer = await fetch(location.href)
    const next = new DOMParser().parseFromString(await answer.text(), 'text/html').querySelector('main')
    const focused = document.activeElement?.matches('main a') ? document.activeElement.getAttribute('href') : null
    if (next && !isInUse(main)) main.replaceWith(next)
    if (focused) next.querySelector(`a[href="${CSS.escape(focused)}"]`)?.focus()
    document.body.classList.remove('stale')
  } catch {
    document.body.classList.add('stale')
  }
}, seconds * 1000)
