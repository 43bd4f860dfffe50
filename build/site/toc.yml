- name: Manual
  href: docs/
  topicHref: docs/README.md
- name: .NET API
  href: api/
- name: Changes
  href: CHANGELOG.md
