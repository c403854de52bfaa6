// Keeps pages up to date, and sends the forms of dialogs without leaving their page. Without this script everything works, but stands still.
const tailRowsMax = 1000, retrySeconds = 5, answerMsMax = 60_000
const main = document.querySelector('main'), stale = document.querySelector('#stale')

const parse = async answer => new DOMParser().parseFromString(await answer.text(), 'text/html').querySelector('main')
const causeIn = page => page?.querySelector('.failure')?.textContent

async function read(address) {
  const answer = await fetch(address, { signal: AbortSignal.timeout(answerMsMax) }).catch(() => null)
  const page = answer && await parse(answer).catch(() => null)
  if (!page) throw new Error('The console does not answer.')
  // The login has ended. A draft outlasts it, so that it can be copied.
  if (answer.redirected && !holdsDraft()) location.reload()
  if (answer.redirected) throw new Error('Your login has ended. Reload the page to log in again.')
  if (!answer.ok) throw new Error(causeIn(page))
  return page
}

// ---- Refreshing

// Runs a step again and again, and shows the age of the page while the steps fail or hang. The pause begins after each step, so that
// requests to a slow console do not pile up.
function repeat(secondsOf, step) {
  let readAt = Date.now(), cause = '', isReading = false, timer
  const showAge = () => {
    const age = Math.round((Date.now() - readAt) / 1000), isLate = secondsOf() > 0 && age > 2 * secondsOf() + retrySeconds
    stale.hidden = !(cause || isLate)
    if (!stale.hidden) stale.textContent = `This page is ${age < 120 ? `${age} s` : `${Math.floor(age / 60)} min`} old. ${cause.replace(/^./, first => first.toUpperCase()) || 'It is being read again.'}`
  }
  const turn = async () => {
    clearTimeout(timer)
    if (isReading) return
    isReading = true
    try {
      if (!document.hidden) {
        if (secondsOf() > 0) await step()
        readAt = Date.now()
        cause = ''
      }
    } catch (failure) {
      // A page that shows this very failure is still true.
      cause = failure.message === causeIn(main) ? '' : failure.message
      if (!cause) readAt = Date.now()
    }
    isReading = false
    showAge()
    timer = setTimeout(turn, (secondsOf() || 1) * 1000)
  }
  timer = setTimeout(turn, secondsOf() * 1000)
  setInterval(showAge, 1000)
  document.addEventListener('visibilitychange', turn)
}

// What the reader is working with is neither changed nor removed.
const drafts = new WeakSet()
document.addEventListener('input', ({ target }) => { if (target.form) drafts.add(target.form) })
const isInUse = node => node.matches('dialog[open], #outcome') || drafts.has(node) || (node.matches('form') && node.contains(document.activeElement))
const holdsDraft = () => [...main.querySelectorAll('form[method=post]')].some(form => drafts.has(form))
const holdsWork = node => node instanceof Element && [node, ...node.querySelectorAll('dialog, form')].some(isInUse)

// Two nodes with the same key are the same thing in two pages. A row is known by its first cell, and a list of rows by its columns.
function keyOf(node) {
  if (!(node instanceof Element)) return node.nodeName
  const name = node.id || node.getAttribute('commandfor') || node.getAttribute('action') || (node.matches('a') && node.getAttribute('href'))
  const content = node.matches('tr') ? node.cells[0] : node.matches('.scroll') ? node.querySelector('th') : null
  return `${node.nodeName} ${name || content?.textContent || (node.matches('div, p') ? node.classList[0] : '')}`
}

// Gives an element the content of its successor with the fewest changes, so that focus, selection and scrolling stay.
function morph(present, next) {
  if (!(present instanceof Element)) {
    if (present.nodeValue !== next.nodeValue) present.nodeValue = next.nodeValue
    return
  }
  if (isInUse(present) || present.isEqualNode(next)) return
  for (const name of new Set([...present.getAttributeNames(), ...next.getAttributeNames()])) {
    const value = next.getAttribute(name)
    if (name === 'open' || value === present.getAttribute(name)) continue
    if (value === null) present.removeAttribute(name)
    else present.setAttribute(name, value)
  }
  const unmatched = Map.groupBy(present.childNodes, keyOf)
  const pairs = [...next.childNodes].map(child => [unmatched.get(keyOf(child))?.shift(), child])
  const leftOver = new Set([...unmatched.values()].flat())
  for (const node of leftOver) if (!holdsWork(node)) node.remove()
  let place = present.firstChild
  for (const [kept, child] of pairs) {
    while (leftOver.has(place)) place = place.nextSibling
    if (kept && kept === place) place = place.nextSibling
    // Moving would close an open dialog.
    else if (!kept || !holdsWork(kept)) present.insertBefore(kept ?? child, place)
    else leftOver.add(kept)
    if (kept) morph(kept, child)
  }
}

async function refresh() {
  const next = await read(location.href), focused = document.activeElement
  // A page that has failed lacks the title and the behaviour of the real one.
  if (causeIn(main) && !holdsWork(main)) return location.reload()
  morph(main, next)
  if (focused !== document.activeElement) focused.focus({ preventScroll: true })
}

// Each page of a live tail links to the one with the records that follow. After a failure the position stays.
function follow(link) {
  const button = document.querySelector('#pause'), rows = document.querySelector('.records tbody'), notices = document.querySelector('#notices')
  let isPaused = false
  link.hidden = true
  button.hidden = false
  button.addEventListener('click', () => button.textContent = (isPaused = !isPaused) ? 'Continue' : 'Pause')
  repeat(() => isPaused ? 0 : 1, async () => {
    const next = await read(link.href), added = next.querySelectorAll('.records tbody > tr'), news = next.querySelector('#notices')
    if (isPaused) return
    for (const notice of document.querySelectorAll('main > .missing')) notice.remove()
    news.prepend(...next.querySelectorAll(':scope > .missing'))
    // A second without records says nothing about the filter.
    if (added.length === 0 && !news.querySelector('.hints > *')) news.querySelector('.hints').replaceWith(notices.querySelector('.hints').cloneNode(true))
    morph(notices, news)
    link.href = next.querySelector('#next').getAttribute('href')
    rows.prepend(...added)
    while (rows.children.length > tailRowsMax) rows.lastElementChild.remove()
  })
}

// ---- Forms

const validity = ['aria-invalid', 'aria-describedby']

function clearMessages(form) {
  for (const problem of form.querySelectorAll('.problem')) problem.remove()
  for (const field of form.querySelectorAll('[aria-invalid]')) for (const name of validity) field.removeAttribute(name)
  form.querySelector('.messages').replaceChildren()
}

// Shows the mistake or the warnings of the form that came back in the one that the reader has, with all that was typed.
function showMessages(form, answer, cause) {
  clearMessages(form)
  const messages = form.querySelector('.messages'), wrong = answer?.querySelector('[aria-invalid]')
  if (answer) messages.append(...answer.querySelector('.messages').childNodes)
  else messages.append(Object.assign(document.createElement('p'), { className: 'bad', role: 'alert', textContent: cause }))
  messages.querySelector('.cancel')?.replaceWith(form.querySelector('.cancel').cloneNode(true))
  const field = wrong && form.elements[wrong.name]
  field?.closest('label').append(answer.querySelector('.problem'))
  for (const name of validity) field?.setAttribute(name, wrong.getAttribute(name))
  const attention = field || messages.querySelector('.cancel')
  attention?.focus()
}

// The button of a row has no dialog until its form comes back.
function openDialog(sent, cause) {
  const dialog = main.appendChild(document.createElement('dialog'))
  if (sent) dialog.append(...sent.childNodes)
  else dialog.append(Object.assign(document.createElement('p'), { className: 'bad', role: 'alert', textContent: cause }))
  dialog.ariaLabel = dialog.querySelector('h2')?.textContent ?? 'This was not done'
  dialog.addEventListener('close', () => dialog.remove())
  dialog.showModal()
  dialog.querySelector('.consent .cancel')?.focus()
}

async function send(form, button) {
  const body = new URLSearchParams(new FormData(form, button))
  const answer = await fetch(form.getAttribute('action'), { method: 'POST', body }).catch(() => null)
  if (answer?.ok) {
    form.closest('dialog')?.close()
    return location.assign(answer.url)
  }
  const page = answer && await parse(answer).catch(() => null), sent = page?.querySelector('.sent')
  const cause = causeIn(page) ?? 'The console does not answer, or the form is too large. Sending it again does not repeat a change that it has made.'
  if (form.closest('dialog')) showMessages(form, sent, cause)
  else openDialog(sent, cause)
}

document.addEventListener('submit', async event => {
  const form = event.target
  if (!form.matches('dialog form, .button-only')) return
  event.preventDefault()
  if (form.ariaBusy) return
  form.ariaBusy = 'true'
  await send(form, event.submitter).finally(() => form.ariaBusy = null)
})

// Warnings belong to the values that were sent.
document.addEventListener('input', ({ target }) => { if (target.matches('dialog :is(input, select, textarea)')) target.form.querySelector('.messages').replaceChildren() })

document.addEventListener('click', event => {
  const { target } = event, dialog = document.getElementById(target.getAttribute('commandfor'))
  // The second half of a double click must not accept warnings that the first one has brought up.
  if (target.matches('.consent button') && event.detail > 1) event.preventDefault()
  if (target.matches('dialog a.cancel')) {
    event.preventDefault()
    target.closest('dialog').close()
  }
  // Browsers before 2026 have no commands.
  if (dialog && !('command' in target)) dialog.open ? dialog.close() : dialog.showModal()
})

document.addEventListener('close', ({ target }) => { for (const form of target.querySelectorAll('form')) clearMessages(form) }, true)

// After the last control of a dialog, browsers go on to their own.
document.addEventListener('keydown', event => {
  const dialog = document.querySelector('dialog[open]')
  if (event.key !== 'Tab' || !dialog) return
  const controls = [...dialog.querySelectorAll('input, select, textarea, button, a')].filter(control => control.checkVisibility())
  const [from, to] = event.shiftKey ? [controls[0], controls.at(-1)] : [controls.at(-1), controls[0]]
  if (document.activeElement !== from && controls.includes(document.activeElement)) return
  event.preventDefault()
  to?.focus()
})

// ---- Records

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

// ---- Start

// The outcome of a form is news only once.
const address = new URL(location.href)
if (address.searchParams.has('done')) {
  address.searchParams.delete('done')
  history.replaceState(null, '', address)
}

const tail = document.querySelector('#next')
const refreshSeconds = () => Number(main.dataset.refresh) || (main.querySelector('[data-retry]') ? retrySeconds : 0)
if (tail) follow(tail)
else if (refreshSeconds() > 0) repeat(refreshSeconds, refresh)
