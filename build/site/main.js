// DocFX hands the search text to lunr as a query in which every word is required. Options and error messages, such as "--prefix" and
// "Error: no leader", are syntax errors there, and a question finds nothing. So only the words are sent, and pages are ranked by them.
const post = Worker.prototype.postMessage;
Worker.prototype.postMessage = function (message, ...rest) {
  const words = message?.q?.replace(/[^\p{L}\p{N}_]+/gu, ' ').trim();
  post.call(this, words === undefined ? message : { q: words }, ...rest);
};

export default {};
