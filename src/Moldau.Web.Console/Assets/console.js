// Keeps pages that show the present up to date. Without this script everything works, but stands still.
const tailRowsMax = 1000

const read = async address => new DOMParser().parseFromString(await (await fetch(address)).text(), 'text/html').querySelector('main')

// The pause begins after each step, so that requests to a slow console do not pile up.
const repeat = (seconds, step) => setTimeout(async () => {
  try {
    if (!document.hidden) await step()
    document.body.classList.remove('stale')
  } catch {
    document.body.classList.add('stale')
  }
  repeat(seconds, step)
}, seconds * 1000)

const isInUse = main =>
  main.querySelector('details[open], :popover-open') ||
  !getSelection().isCollapsed ||
  (main.contains(document.activeElement) && document.activeElement.matches('input, select, textarea, summary'))

async function refresh() {
  const main = document.querySelector('main')
  if (isInUse(main)) return
  const next = await read(location.href)
  if (!next) throw new Error('the answer is no page of the console')
  if (isInUse(main)) return
  const focused = document.activeElement?.matches('main a') ? document.activeElement.getAttribute('href') : null
  const scrolled = [...main.querySelectorAll('.scroll')].map(table => table.scrollLeft)
  main.replaceWith(next)
  next.querySelectorAll('.scroll').forEach((table, index) => table.scrollLeft = scrolled[index] ?? 0)
  if (focused) next.querySelector(`a[href="${CSS.escape(focused)}"]`)?.focus({ preventScroll: true })
}

// Each page of a live tail links to the one with the records that follow.
function follow(link) {
  const button = document.querySelector('#pause'), rows = document.querySelector('.records tbody')
  let isPaused = false
  link.hidden = true
  button.hidden = false
  button.addEventListener('click', () => button.textContent = (isPaused = !isPaused) ? 'Continue' : 'Pause')
  repeat(1, async () => {
    if (isPaused) return
    const next = await read(link.href), following = next.querySelector('#next')
    if (isPaused) return
    // The position stays after a failure, or when the login has ended.
    const notices = [...next.querySelectorAll(following ? '.missing, #notices > *' : '[role=alert]')]
    if (!following && notices.length === 0) return location.reload()
    for (const notice of document.querySelectorAll('main > .missing')) notice.remove()
    const shown = document.querySelector('#notices')
    if (shown.textContent !== notices.map(notice => notice.textContent).join('')) shown.replaceChildren(...notices)
    if (!following) return
    link.href = following.getAttribute('href')
    rows.prepend(...next.querySelectorAll('.records tbody > tr'))
    while (rows.children.length > tailRowsMax) rows.lastElementChild.remove()
  })
}

const seconds = Number(document.querySelector('main')?.dataset.refresh), tail = document.querySelector('#next')
if (tail) follow(tail)
else if (seconds > 0) repeat(seconds, refresh)
