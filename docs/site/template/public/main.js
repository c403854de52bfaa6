export default {
  // A block without a language is a command or its output, which must not be coloured as some guessed language.
  configureHljs: (hljs) => hljs.configure({ languages: [] }),
};
