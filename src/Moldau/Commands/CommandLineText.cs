using System.CommandLine;
using System.CommandLine.Parsing;
using Moldau.Operations.Formats;

namespace Moldau.Commands;

/// <summary>Parses the words of a command line, and corrects where the parser's defaults would change what the user has typed.</summary>
internal static class CommandLineText
{
    /// <summary>Gets the settings with which a word that begins with <c>@</c> is not the name of a response file.</summary>
    public static ParserConfiguration Literal { get; } = new() { ResponseFileTokenReplacer = null };

    /// <summary>Parses a command line. <c>@FILE</c> stands for the words in that file only if it exists, and is not given as free text.</summary>
    /// <param name="root">The commands.</param>
    /// <param name="args">The words.</param>
    /// <param name="warn">Receives which files are not read.</param>
    public static ParseResult Parse(Command root, string[] args, Action<string> warn)
    {
        string[] words = [.. args.SelectMany(SplitKeySeparator)];
        ParseResult parsed = root.Parse(words, Literal);
        HashSet<string> files = [.. words.Where(static word => word.StartsWith('@')).Select(static word => word[1..]).Where(File.Exists)];
        foreach (OptionResult text in OptionsOf(parsed).Where(static each => each.Option.HelpName is "TEXT" or "REGEX"))
        {
            foreach (Token token in text.Tokens.Where(token => token.Value.StartsWith('@') && files.Remove(token.Value[1..])))
                warn($"{text.Option.Name} {token.Value} is taken as text, and the file of that name is not read");
        }

        if (files.Count == 0)
            return parsed;
        TryReplaceToken read = new ParserConfiguration().ResponseFileTokenReplacer!;
        return root.Parse(words, new ParserConfiguration { ResponseFileTokenReplacer = Replace });

        bool Replace(string name, out IReadOnlyList<string>? content, out string? error)
        {
            (content, error) = (null, null);
            return files.Contains(name) && read(name, out content, out error);
        }
    }

    /// <summary>Returns the error for the first number with a comma, which the parser would skip: 0,5 would be 5. Null if there is none.</summary>
    public static string? FindMisreadNumber(ParseResult parsed) =>
        (
            from option in OptionsOf(parsed)
            where option.Option is Option<double> or Option<double?>
            from token in option.Tokens
            let problem = Numbers.ExplainSeparators(token.Value)
                ?? (token.Value.Contains(',', StringComparison.Ordinal) ? "is no number" : null)
            where problem is not null
            select $"{option.Option.Name} {token.Value} {problem}"
        ).FirstOrDefault();

    // Users of kcat write -K: for a colon. The parser would take the colon for the start of the value, and the next word for the separator.
    private static string[] SplitKeySeparator(string word) => word is "-K:" or "-K=" ? [word[..2], word[2..]] : [word];

    // Recursive options belong to the command that defines them.
    private static IEnumerable<OptionResult> OptionsOf(ParseResult parsed)
    {
        for (SymbolResult? result = parsed.CommandResult; result is CommandResult command; result = command.Parent)
        {
            foreach (OptionResult option in command.Children.OfType<OptionResult>())
                yield return option;
        }
    }
}
