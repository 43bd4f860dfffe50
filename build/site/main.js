// Adjusts the search, by changing the messages between DocFX's page and its search worker.
const post = Worker.prototype.postMessage;
let isPhrase = false;

Worker.prototype.postMessage = function (message, ...rest) {
  if (message?.init)
    putManualFirst(this);
  if (message?.q === undefined)
    return post.call(this, message, ...rest);

  // DocFX hands the search text to lunr as a query in which every word is required. Options and error messages, such as "--prefix" and
  // "Error: no leader", are syntax errors there, and a question finds nothing. So only the words are sent, and pages are ranked by them.
  isPhrase = /\s|--/.test(message.q);
  post.call(this, { q: message.q.replace(/[^\p{L}\p{N}_]+/gu, ' ').trim() }, ...rest);
};

// Titles weigh most, so "disk full" would find types and design decisions before the guide. A single word may be the name of a type.
function putManualFirst(worker) {
  const show = worker.onmessage;
  const isForUsers = ({ href }) => /^docs\/(getting-started|operating|etcd|dotnet|reference)\//.test(href);
  worker.onmessage = event => {
    if (isPhrase)
      event.data.d?.sort((one, other) => isForUsers(other) - isForUsers(one));
    show(event);
  };
}

// A block that names no language is a command or its output. Without candidates, highlight.js does not guess one.
export default { configureHljs: hljs => hljs.configure({ languages: [] }) };
