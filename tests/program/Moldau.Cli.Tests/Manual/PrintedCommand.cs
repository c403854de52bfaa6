using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using System.Net;
using System.Text.RegularExpressions;
using Moldau.Commands;
using Moldau.KafkaTools;

namespace Moldau.Cli.Tests.Manual;

/// <summary>Represents a command line of <c>moldau</c> that was found in a source file or a page.</summary>
/// <param name="Arguments">The arguments. A value that the text computes, or leaves to the reader, is <see cref="Blank"/>.</param>
/// <param name="IsWhole">Whether it is there to be pasted. Otherwise a sentence names it, and may leave out what it needs.</param>
internal sealed partial record PrintedCommand(string[] Arguments, bool IsWhole)
{
    /// <summary>Stands for any value.</summary>
    public const string Blank = "…";

    private const string InBraces = @"\{(?>[^{}\n]|(?<open>\{)|(?<-open>\}))*(?(open)(?!))\}",
        InParentheses = @"(?>""(?:[^""\\\n]|\\.)*""|[^()]|(?<open>\()|(?<-open>\)))*(?(open)(?!))";

    /// <summary>Returns the commands in the string literals of a C# file.</summary>
    public static IEnumerable<PrintedCommand> InMessages(string source) =>
        from Match literal in Literal().Matches(Concatenation().Replace(Comment().Replace(source, ""), ""))
        let text = LineEnd().Replace(Hole().Replace(literal.Groups["text"].Value, Blank), "\n").Replace("\\\"", "\"")
        let lines = WebUtility.HtmlDecode(text.Replace("<code>", "`").Replace("</code>", "`")).Split('\n')
        from command in lines.SelectMany(InMessage).Concat(InHoles(literal.Groups["text"].Value))
        select command;

    /// <summary>Returns the commands that a C# file builds with <c>ShellCommand</c>.</summary>
    public static IEnumerable<PrintedCommand> Built(string source) =>
        from Match chain in Chain().Matches(source)
        let calls = chain.Groups["arguments"].Captures.Select(static call => Argument().Matches(call.Value).Select(ValueOf).ToArray())
        let words = calls.SelectMany(static values => values).ToArray()
        // Options may be added to a variable later.
        select new PrintedCommand([.. words[0].Split(' '), .. words[1..]], IsWhole: !chain.Groups["kept"].Success);

    /// <summary>Returns the commands in the code blocks and code spans of a Markdown page.</summary>
    public static IEnumerable<PrintedCommand> InPage(string page) =>
        page.Split("```")
            .SelectMany(
                static (part, index) =>
                    index % 2 == 1
                        ? InScript(part)
                        : Span()
                            .Matches(part)
                            .SelectMany(static span => InShell(span.Groups["line"].Value.Replace("\\|", "|"), isWhole: false))
            );

    /// <summary>Returns the commands in the lines of a script, also in its comments.</summary>
    public static IEnumerable<PrintedCommand> InScript(string script) =>
        script.Replace("\\\n", "").Split('\n').SelectMany(static line => InShell(line, isWhole: true));

    /// <summary>Returns why the program would exit with a usage error; null if it takes the command.</summary>
    public string? FindError()
    {
        if (Arguments is [var name, ..] && ToolCatalog.Find(name) is { } create)
            return Record.Exception(() => new ToolLine(create(), [.. Arguments.Skip(1).TakeWhile(static word => word != Blank)]))?.Message;
        ParseResult parsed = CommandTree.Root.Parse(Arguments);
        if ((UnknownOptions.Find(parsed) ?? parsed.UnmatchedTokens.FirstOrDefault(static word => word != Blank)) is { } unknown)
            return $"there is no command or option '{unknown}'";
        return parsed.Action is ParseErrorAction && parsed.UnmatchedTokens.Count == 0
            ? parsed.Errors.FirstOrDefault(error => !IsExcused(error.SymbolResult))?.Message
            : null;
    }

    public override string ToString() => $"moldau {string.Join(' ', Arguments)}";

    // A message with computed values is there to be pasted, and so is one that ends with its command.
    private static IEnumerable<PrintedCommand> InMessage(string line) =>
        Quoted().Matches(line) is { Count: > 0 } quoted
            ? quoted.SelectMany(static each =>
                InShell(each.Groups["line"].Value, each.Value.Contains(Blank) && !each.Value.Contains("NAME"))
            )
            : InShell(SentenceEnd().Split(line)[0], isWhole: true);

    private static IEnumerable<PrintedCommand> InHoles(string text) =>
        Hole().Matches(text).SelectMany(static hole => InMessages(hole.Value[1..^1]));

    private static IEnumerable<PrintedCommand> InShell(string line, bool isWhole) =>
        from Match start in Start().Matches(line)
        let rest = Substitution().Replace(line[(start.Index + start.Length)..], Blank)
        let words = Words().Match(rest).Groups["word"].Captures.Select(static word => word.Value.Replace("'", "").Replace("\"", ""))
        select new PrintedCommand(
            [.. words.Select(static word => Placeholder().IsMatch(word) ? Blank : word)],
            isWhole && !start.Groups["prose"].Success
        );

    private static string ValueOf(Match argument) => argument.Groups["text"].Success ? argument.Groups["text"].Value : Blank;

    private bool IsExcused(SymbolResult? result) =>
        result is null or CommandResult or { Tokens.Count: 0 } ? !IsWhole : result.Tokens.Any(static token => token.Value.Contains(Blank));

    [GeneratedRegex("^ *//.*$", RegexOptions.Multiline)]
    private static partial Regex Comment();

    [GeneratedRegex(@"""\s+\+ \$?""")]
    private static partial Regex Concatenation();

    [GeneratedRegex($@"""""""(?<text>(?s:.*?))""""""|'\\?.'|""(?<text>(?>{InBraces}|[^""\\\n]|\\.)*)""")]
    private static partial Regex Literal();

    // Not at the end of a quoted argument.
    [GeneratedRegex(@"\\n(?!')")]
    private static partial Regex LineEnd();

    [GeneratedRegex(InBraces)]
    private static partial Regex Hole();

    [GeneratedRegex(
        $@"(?<kept>ShellCommand \w+ =[^;]*?)?ShellCommand\s*\.Of\((?="")(?<arguments>{InParentheses})\)(\s*\.With\((?<arguments>{InParentheses})\))*"
    )]
    private static partial Regex Chain();

    [GeneratedRegex($@"\G\s*(?=\S)(""(?<text>[^""\\]*)""\s*|(?>""(?:[^""\\]|\\.)*""|\({InParentheses}\)|\[[^\]]*\]|[^,])+)(,|\z)")]
    private static partial Regex Argument();

    [GeneratedRegex("`(?<line>[^`\n]+)`")]
    private static partial Regex Span();

    [GeneratedRegex(@"(?<quote>['`])(?<line>moldau [^`]*?)\k<quote>")]
    private static partial Regex Quoted();

    [GeneratedRegex(@"(?<=moldau .*)[.,](?: |$)")]
    private static partial Regex SentenceEnd();

    // At the beginning of a line or of a part of a pipeline, after a prompt, a colon or variables, or as a path.
    [GeneratedRegex(
        @"(?<!helm .*)(?:^[\s#$]*|[|;:&] +|\(|-- |until |(?<prose>with |[Rr]un )|\b[A-Z_]+=\S+ |(?:^|-- |Start=)[\w./]*/)moldau (?=[a-z-])"
    )]
    private static partial Regex Start();

    [GeneratedRegex(@"\$\([^)]*\)|\$\{?\w+\}?|\{\{.*?\}\}")]
    private static partial Regex Substitution();

    [GeneratedRegex(@"^(?: *(?!#|\d?>)(?<word>(?>'[^']*'|""[^""]*""|[^\s'""|;&<>)`])+))*")]
    private static partial Regex Words();

    [GeneratedRegex("^[A-Z][A-Z:,._=…]*$|^[^-].*…")]
    private static partial Regex Placeholder();
}
