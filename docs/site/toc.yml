- name: Manual
  href: docs/
  topicHref: README.md
- name: API reference
  href: api/
  topicHref: api/index.md
