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

// A details element with an id keeps its state in the next page, and so need not hold up the refresh.
const isInUse = main =>
  main.querySelector('details[open]:not([id]), :popover-open') ||
  !getSelection().isCollapsed ||
  (main.contains(document.activeElement) && document.activeElement.matches('input, select, textarea, details:not([id]) > summary'))

async function refresh() {
  const main = document.querySelector('main')
  if (isInUse(main)) return
  const next = await read(location.href)
  if (!next) throw new Error('the answer is no page of the console')
  if (isInUse(main)) return
  const focused = document.activeElement?.matches('main a') ? document.activeElement.getAttribute('href') : null
  const scrolled = [...main.querySelectorAll('.scroll')].map(table => table.scrollLeft)
  const toggle = document.activeElement?.matches('summary') ? document.activeElement.parentElement.id : null
  for (const open of main.querySelectorAll('details[id][open]')) next.querySelector(`#${open.id}`)?.setAttribute('open', '')
  main.replaceWith(next)
  if (toggle) next.querySelector(`#${toggle} > summary`)?.focus({ preventScroll: true })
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

// A list has only the beginning of each record. The whole of it comes from the record's page.
async function expand(details) {
  const row = details.closest('tr'), link = row.querySelector('.time a')
  const page = details.open ? await read(link.href).catch(() => null) : null, parts = page?.querySelector('.parts')
  if (row.nextElementSibling?.matches('.expansion')) row.nextElementSibling.remove()
  if (!parts || !details.open || !row.isConnected) return
  const expansion = row.parentElement.insertRow(row.sectionRowIndex + 1), cell = expansion.insertCell(), open = link.cloneNode()
  expansion.className = 'expansion'
  cell.colSpan = row.cells.length
  open.className = 'button'
  open.textContent = 'Open record'
  parts.appendChild(document.createElement('p')).className = 'actions'
  parts.lastChild.append(open)
  cell.append(parts)
}

document.addEventListener('toggle', ({ target }) => { if (target.matches('.records .time details')) expand(target) }, true)
document.addEventListener('click', ({ target }) => {
  const details = target.closest('.records > tbody > tr')?.querySelector('.time details')
  if (details && !target.closest('a, summary') && getSelection().isCollapsed) details.open = !details.open
})

const seconds = Number(document.querySelector('main')?.dataset.refresh), tail = document.querySelector('#next')
if (tail) follow(tail)
else if (seconds > 0) repeat(seconds, refresh)
