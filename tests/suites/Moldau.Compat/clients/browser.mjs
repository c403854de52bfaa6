// Opens pages of the web console in Chromium, and prints what is wrong with them, one problem on each line.
//
//   node browser.mjs CHROMIUM URL [FOLDER]    reads a JSON object from standard input; pictures of the pages go to the folder
//
//   { "login": { "user": "…", "password": "…" }, "pages": { "ADDRESS": "text that it must show" }, "actions": [ … ] }
//
// An action fills the form with that address on a page and sends it: { "page": "…", "form": "…", "fields": { … }, "shows": "…" }.
// With "tail": "TOPIC", a record that is written to that topic has to appear in its live tail, as a line that expands.
import { chromium } from 'playwright-core'
import axe from 'axe-core'
import { text } from 'node:stream/consumers'

const [program, url, folder] = process.argv.slice(2)
const wanted = JSON.parse(await text(process.stdin))
const browser = await chromium.launch({ executablePath: program, args: ['--no-sandbox'] })
const problems = []

for (const look of [{ name: 'light', size: [1280, 800] }, { name: 'dark', size: [390, 800] }]) {
  const context = await browser.newContext({ colorScheme: look.name, viewport: { width: look.size[0], height: look.size[1] }, bypassCSP: false })
  const page = await context.newPage()
  let place = ''
  const report = problem => problems.push(`${place} (${look.name}): ${problem}`)
  page.on('pageerror', error => report(`a script fails: ${error.message}`))
  page.on('dialog', dialog => { report(`text of a record runs as a script: ${dialog.message()}`); dialog.dismiss() })
  page.on('console', message => { if (message.type() === 'error' && !message.text().includes('the server responded with a status of')) report(message.text()) })

  const check = async shown => {
    await page.waitForLoadState()
    if (!(await page.locator('body').innerText()).includes(shown)) {
      // With the text that is collapsed, such as the findings of the doctor.
      const content = (await page.locator('body').textContent()).replace(/\s+/g, ' ')
      report(`does not show '${shown}', but: ${content.slice(0, 1000)}`)
    }
    // Evaluated by the browser's control, which the policy of the page does not concern.
    await page.evaluate(axe.source)
    const { violations } = await page.evaluate(() => globalThis.axe.run({ resultTypes: ['violations'] }))
    for (const found of violations.filter(each => ['serious', 'critical'].includes(each.impact)))
      report(`${found.help}: ${found.nodes[0].html.slice(0, 200)}`)
    if (await page.evaluate(() => document.scrollingElement.scrollWidth > innerWidth + 1)) report('is wider than the window')
    if (await page.locator('td.key, td.value').evaluateAll(cells => cells.some(cell => cell.getBoundingClientRect().right > innerWidth)))
      report('has keys or values outside of the window')
    if (look.size[0] < 600 && await page.locator('td.number').evaluateAll(cells => cells.some(cell => cell.getBoundingClientRect().right > innerWidth)))
      report('has numbers outside of the window')
    if (folder) await page.screenshot({ path: `${folder}/${look.name}-${place.replace(/[^a-z]+/gi, '-').slice(0, 60)}.png`, fullPage: false })
  }

  if (wanted.login) {
    place = 'login'
    await page.goto(url)
    await check('Log in')
    await page.getByLabel('User').fill(wanted.login.user)
    await page.getByLabel('Password').fill(wanted.login.password)
    await page.keyboard.press('Enter')
    await page.getByRole('button', { name: 'Log out' }).waitFor()
  }

  for (const [address, shown] of Object.entries(wanted.pages ?? {})) {
    place = address || 'overview'
    await page.goto(url + address)
    await check(shown)
  }

  for (const action of look.name === 'light' ? wanted.actions ?? [] : []) {
    place = action.form
    await page.goto(url + action.page)
    const form = page.locator(`form[action="${action.form}"], form[action^="${action.form}?"]`).first()
    await page.locator(`[commandfor="${await page.locator('dialog', { has: form }).getAttribute('id')}"]`).first().click()
    for (const [name, value] of Object.entries(action.fields)) await form.locator(`[name="${name}"]`).fill(value)
    await form.locator('button.primary').click()
    await page.locator('#outcome, dialog [role=alert]').waitFor()
    await check(action.shows)
  }

  if (wanted.tail) {
    place = 'tail'
    await page.goto(`${url}tail?topic=${wanted.tail}`)
    const value = `new in the ${look.name} tail`
    await page.request.post(`${url}topics/${wanted.tail}`, {
      headers: { 'Content-Type': 'application/vnd.kafka.json.v2+json' },
      data: JSON.stringify({ records: [{ value }] }),
    })
    await page.getByText(value).waitFor()
    const heights = await page.locator('.records tbody > tr').evaluateAll(rows => rows.map(row => row.getBoundingClientRect().height))
    if (look.size[0] > 600 && heights.some(height => height > 32)) report('has records of more than one line')
    await page.getByText(value).click()
    await page.locator('.expansion').getByText(value).waitFor()
    await check('Open record')
  }

  await context.close()
}

await browser.close()
console.log(problems.join('\n'))
