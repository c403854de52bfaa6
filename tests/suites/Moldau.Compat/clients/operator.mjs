// Does an operator's day in the web console with Chromium, and prints the steps that fail, one on each line.
//
//   node operator.mjs CHROMIUM MOLDAU BOOTSTRAP CONSOLE_URL CONNECT_URL FOLDER
//
// The cluster is empty, and the worker may write below the folder. With MOLDAU_SCREENSHOTS, pictures go to that folder.
import { chromium } from 'playwright-core'
import axe from 'axe-core'
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'

const [program, moldau, bootstrap, url, connect, folder] = process.argv.slice(2)
const browser = await chromium.launch({ executablePath: program, args: ['--no-sandbox'] })
const page = await (await browser.newContext({ viewport: { width: 1280, height: 800 } })).newPage()
const dialog = page.locator('dialog[open]'), problems = []
page.setDefaultTimeout(60_000)
page.on('pageerror', error => problems.push(`a script fails: ${error.message}`))

const run = (words, input) => execFileSync(moldau, [...words, '--bootstrap', bootstrap], { input, encoding: 'utf8', stdio: 'pipe' })
const produce = (topic, records) => run(['produce', topic, '--format', 'json'], records.map(record => JSON.stringify(record)).join('\n'))
const orders = (count, timestamp) => Array.from({ length: count }, (_, id) => ({ key: `${id}`, value: JSON.stringify({ id }), timestamp }))
const shows = text => page.getByText(text).filter({ visible: true }).first().waitFor()
const field = name => dialog.locator(`[name="${name}"]`)
const press = name => dialog.getByRole('button', { name, exact: true }).click()
const outcome = text => page.locator('#outcome').getByText(text).waitFor()
const isFocused = locator => locator.evaluate(element => element === document.activeElement)
// The fields that a screen reader calls invalid, with their descriptions.
const causes = async () => Object.fromEntries(await dialog.locator('[aria-invalid=true]').evaluateAll(all => all.map(each => [each.name, each.ariaDescribedByElements[0].textContent])))
const picture = async name => { if (process.env.MOLDAU_SCREENSHOTS) await page.screenshot({ path: `${process.env.MOLDAU_SCREENSHOTS}/${name}.png` }) }

async function open(address, button, fields = {}) {
  await page.goto(url + address)
  await page.getByRole('button', { name: button, exact: true }).first().click()
  for (const [name, value] of Object.entries(fields)) await field(name).fill(value)
}

// Warnings that depend on the broker, such as that Apache Kafka reports no clients, are accepted.
async function finish(text) {
  await page.locator('#outcome, .consent').first().waitFor()
  if (await page.locator('.consent').count() > 0) await press('Make the change')
  await outcome(text)
}

// The clock of the page is advanced, so that it refreshes without a wait.
async function refreshUntil(locator) {
  for (let turn = 0; turn < 100 && !await locator.isVisible(); turn++) {
    await page.clock.fastForward(10_000)
    await locator.waitFor({ timeout: 500 }).catch(() => {})
  }
  await locator.waitFor({ timeout: 1000 })
}

async function step(name, steps) {
  try {
    await steps()
  } catch (failure) {
    const content = await page.locator('main').innerText().catch(() => '')
    problems.push(`${name}: ${failure.message} ${content.slice(0, 600)}`.replace(/\s+/g, ' '))
  }
  await picture(name.replace(/\W+/g, '-'))
}

await page.clock.install()

await step('a mistake keeps the dialog and what was typed', async () => {
  await open('topics', 'Create topic', { name: 'orders', partitions: '0', settings: 'cleanup.policy=compact,delete, retention.ms=3d' })
  await press('Create')
  await dialog.locator('label:has([name=partitions]) .problem').getByText('invalid number of partitions').waitFor()
  await picture('mistake')
  assert.equal(await field('name').inputValue(), 'orders')
  assert.ok(await isFocused(field('partitions')))
  assert.deepEqual(await causes(), { partitions: await dialog.locator('.problem').innerText() })
  await field('partitions').fill('1')
  await field('replicas').fill('many')
  await press('Create')
  await shows('has to be a number')
  assert.deepEqual(Object.keys(await causes()), ['replicas'])
  await field('replicas').fill('')
  await page.keyboard.press('Enter')
  await outcome('Topic orders is created')
  await shows('3 days')
})

await step('a double click produces one record', async () => {
  await open('topic?name=orders', 'Produce record', { key: '1', value: '{"id":1}' })
  await dialog.getByRole('button', { name: 'Produce' }).dblclick()
  await outcome('at offset 0')
  await page.getByRole('button', { name: 'Produce again' }).click()
  await field('target').fill('ordres')
  await press('Produce')
  await shows("There is no topic 'ordres'")
  await field('target').fill('orders')
  await dialog.getByRole('button', { name: 'Produce' }).dblclick()
  await outcome('at offset 1')
  await page.goto(`${url}records?topic=orders`)
  await shows('2 records.')
})

await step('a double click does not accept the estimate of a retention', async () => {
  run(['topic', 'create', 'aged', '--partitions', '1'])
  produce('aged', orders(20, Date.now() - 7_200_000))
  await open('topic?name=aged', 'Edit config', { setting: 'retention.ms', value: '1h' })
  await dialog.getByRole('button', { name: 'Set' }).dblclick({ delay: 100 })
  await shows('deletes about 20 of the 20 records of aged')
  await picture('estimate')
  await dialog.locator('.consent').getByRole('button', { name: 'Cancel' }).click()
  assert.equal(await dialog.count(), 0)
  await page.reload()
  await shows('7 days')
})

await step('a group with a blank is not its neighbour', async () => {
  const commit = group => run(['consume', 'aged', '--group', group, '--from', 'beginning', '--max', '1'])
  commit('shipping')
  commit('shipping ')
  await page.goto(`${url}groups`)
  await page.getByRole('link', { name: 'shipping␣' }).click()
  await page.getByRole('button', { name: 'Delete group' }).click()
  await field('confirmed').fill('shipping')
  await page.keyboard.press('Enter')
  await outcome('Group shipping␣ is deleted')
  await page.getByRole('link', { name: 'shipping', exact: true }).waitFor()
})

await step('a reset to the future warns and can be cancelled', async () => {
  await open('group?id=shipping', 'Reset offsets', { to: '2999-01-31 12:00' })
  await press('Preview')
  await shows('has not come yet')
  assert.match(await page.locator('.figures').innerText(), /skipped\s+19/)
  await picture('reset')
  await page.getByRole('link', { name: 'Cancel' }).click()
  await page.getByRole('heading', { name: 'Group shipping' }).waitFor()
})

await step('a refresh changes the figures and leaves the filter alone', async () => {
  await page.goto(`${url}groups`)
  const filter = page.locator('[name=q]')
  await filter.fill('shipp')
  produce('aged', orders(501))
  await refreshUntil(page.getByRole('cell', { name: '520', exact: true }))
  assert.ok(await isFocused(filter))
  assert.equal(await filter.inputValue(), 'shipp')
})

await step('a refresh keeps an open dialog, a draft and the focus of a button', async () => {
  await open('topic?name=aged', 'Produce record', { value: 'a draft' })
  produce('aged', orders(1))
  await refreshUntil(page.locator('.figures').getByText('522'))
  assert.ok(await isFocused(field('value')))
  await page.keyboard.press('Escape')
  produce('aged', orders(1))
  await refreshUntil(page.locator('.figures').getByText('523'))
  await page.keyboard.press('Enter')
  assert.equal(await field('value').inputValue(), 'a draft')
})

await step('a page shows its age while it cannot be read, and recovers', async () => {
  await page.goto(`${url}groups`)
  await page.route('**/groups', route => route.abort())
  await refreshUntil(page.getByText(/This page is \d+ (s|min) old/))
  await page.getByRole('link', { name: 'shipping' }).waitFor()
  await picture('stale')
  await page.unroute('**/groups')
  await refreshUntil(page.locator('header:has(#stale[hidden])'))
  for (const [address, topic, heading] of [['topic?name=', 'later', 'Topic'], ['tail?topic=', 'latest', 'Live tail of']]) {
    await page.goto(url + address + topic)
    await shows('This page cannot be shown')
    run(['topic', 'create', topic, '--partitions', '1'])
    await refreshUntil(page.getByRole('heading', { name: `${heading} ${topic}` }))
  }
})

await step('a draft outlasts the end of a login', async () => {
  await open('topic?name=later', 'Produce record', { value: 'a draft' })
  await page.route('**/topic?name=later', route => route.fulfill({ status: 303, headers: { Location: 'topics' } }))
  await refreshUntil(page.getByText('Your login has ended'))
  assert.equal(await field('value').inputValue(), 'a draft')
  await page.unroute('**/topic?name=later')
})

await step('the live tail follows a topic that is created again', async () => {
  produce('later', orders(2))
  await page.goto(`${url}tail?topic=later`)
  await page.getByRole('button', { name: 'Pause' }).click()
  run(['topic', 'delete', 'later'])
  run(['topic', 'create', 'later', '--partitions', '1'])
  produce('later', ['first again', 'second again', 'third again'].map(value => ({ value })))
  await page.getByRole('button', { name: 'Continue' }).click()
  await shows('first again')
})

await step('a topic is emptied', async () => {
  await open('topic?name=later', 'Empty or trim', { confirmed: 'later' })
  await press('Delete records')
  await shows('this deletes 3 records of later')
  await finish('Deleted 3 records of later')
})

await step('long names and columns cut nothing off', async () => {
  const topic = 'com.example.'.repeat(12) + 'orders', customer = { address: { city: 'Brno', street: 'Main' }, loyaltyLevel: 'gold' }
  run(['topic', 'create', topic, '--partitions', '1'])
  produce(topic, Array(4700).fill({ value: JSON.stringify({ customer }) }))
  run(['consume', topic, '--group', 'a'.repeat(200), '--from', 'beginning', '--max', '1'])
  const isCut = selector => page.locator(selector).evaluateAll(all => all.some(each => each.scrollWidth > each.clientWidth + 1))
  for (const address of ['topics', 'groups', `group?id=${'a'.repeat(200)}`, `topic?name=${topic}`]) {
    await page.goto(url + address)
    assert.ok(!await isCut('.scroll, html'), address)
    await picture(`long-${address.split('?')[0]}`)
  }
  await page.goto(`${url}records?topic=${topic}&where=customer.loyaltyLevel+%3D+gold&columns=customer.address.city,customer.address.street,customer.loyaltyLevel`)
  assert.ok(!await isCut('th.field'))
  assert.equal(await page.locator('table').count(), 1)
  assert.ok((await page.locator('.count').boundingBox()).y < (await page.locator('table').boundingBox()).y)
})

await step('a quota is set, changed and removed', async () => {
  await open('quotas', 'Set quota', { 'client-id': 'batch', limit: '10M' })
  await press('Set')
  await finish('client id batch is 10,485,760')
  await open('quotas', 'Change', { limit: '1M' })
  await press('Set')
  await finish('client id batch is 1,048,576')
  await picture('quotas')
  await page.goto(`${url}quotas`)
  await page.getByRole('button', { name: /^Remove/ }).click()
  await finish('client id batch is not limited')
})

await step('a password stays in its field through a warning', async () => {
  await open('users', 'Add user or set password', { user: 'bob', password: 'first' })
  await press('Save')
  await outcome('User bob is added')
  await open('users', 'Add user or set password', { user: 'Bob', password: 'second' })
  await press('Save')
  await shows("The password of 'bob' stays")
  await press('Make the change')
  await outcome('User Bob is added')
})

await step('a failed connector is shown without its password, restarted, paused and resumed', async () => {
  const config = {
    'connector.class': 'org.apache.kafka.connect.file.FileStreamSinkConnector',
    'value.converter': 'org.apache.kafka.connect.storage.StringConverter',
    'key.converter': 'org.apache.kafka.connect.storage.StringConverter',
    topics: 'orders', file: `${folder}/hunter2/orders.txt`, 'vault.password': 'hunter2',
  }
  const created = await fetch(`${connect}/connectors/copy/config`, { method: 'PUT', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(config) })
  assert.ok(created.ok, await created.text())
  await page.goto(url)
  await refreshUntil(page.locator('.problems').getByText('Connector copy'))
  await shows('The cluster needs attention')
  for (const address of ['', 'connectors', 'connector?name=copy']) {
    await page.goto(url + address)
    assert.ok(!(await page.content()).includes('hunter2'), address)
    await shows('[hidden]')
  }
  await picture('connector')
  mkdirSync(`${folder}/hunter2`)
  for (const [order, result] of [['Restart', 'restarted'], ['Pause', 'paused'], ['Resume', 'resumed']]) {
    await page.getByRole('button', { name: order, exact: true }).click()
    await press(order)
    await outcome(`Connector copy is ${result}`)
    await refreshUntil(page.getByRole('row', { name: `task 0 ${order === 'Pause' ? 'paused' : 'running'}` }))
  }
})

await step('each dialog fits the window and keeps the focus', async () => {
  for (const address of ['topics', 'topic?name=orders', 'record?topic=orders&partition=0&offset=0', 'group?id=shipping', 'broker?id=1', 'users', 'quotas', 'connector?name=copy']) {
    await page.goto(url + address)
    await page.evaluate(axe.source)
    for (const button of await page.locator('[command=show-modal]').all()) {
      const name = await button.innerText()
      await button.click()
      assert.ok(await dialog.evaluate(each => each.scrollHeight <= each.clientHeight && each.getBoundingClientRect().bottom <= innerHeight), `${name} does not fit`)
      for (const key of [...Array(await dialog.locator('input:visible, select, textarea, button').count()).fill('Tab'), 'Shift+Tab', 'Shift+Tab']) {
        await page.keyboard.press(key)
        assert.ok(await dialog.evaluate(each => each.contains(document.activeElement)), `${name} loses the focus`)
      }
      const { violations } = await page.evaluate(() => globalThis.axe.run('dialog[open]', { resultTypes: ['violations'] }))
      assert.deepEqual(violations.filter(each => ['serious', 'critical'].includes(each.impact)).map(each => `${name}: ${each.help}`), [])
      await picture(`dialog-${name.replace(/\W+/g, '-')}`)
      await page.keyboard.press('Escape')
      assert.ok(await isFocused(button), `${name} does not return the focus`)
    }
  }
})

await step('without the script a mistake keeps the form, and Cancel returns', async () => {
  const plain = await (await browser.newContext({ javaScriptEnabled: false })).newPage()
  await plain.goto(`${url}topics?q=ord`)
  await plain.getByRole('button', { name: 'Create topic' }).click()
  await plain.locator('[name=name]').fill('no topic')
  await plain.keyboard.press('Enter')
  await plain.locator('.problem').getByText('invalid name').waitFor()
  assert.equal(await plain.locator('[name=name]').inputValue(), 'no topic')
  await plain.getByRole('link', { name: 'Cancel' }).click()
  await plain.waitForURL(`${url}topics?q=ord`)
})

await browser.close()
console.log(problems.join('\n'))
