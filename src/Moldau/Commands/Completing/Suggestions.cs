using System.CommandLine;
using System.Globalization;

namespace Moldau.Commands.Completing;

/// <summary>
/// Answers the completion scripts: <c>moldau "[suggest:POSITION]" "LINE"</c> prints the words that can stand at a position of a command line.
/// </summary>
internal static class Suggestions
{
    private const string Start = "[suggest:";

    /// <summary>Returns whether a completion script asks, and not a user.</summary>
    public static bool AreRequested(string[] args) => args is [var first, ..] && first.StartsWith(Start, StringComparison.Ordinal);

    /// <summary>Prints the suggestions, one on each line.</summary>
    public static int Print(RootCommand root, string[] args)
    {
        string line = args.Length > 1 ? args[1] : "";
        if (int.TryParse(args[0].AsSpan(Start.Length).TrimEnd(']'), NumberStyles.None, CultureInfo.InvariantCulture, out int position))
            line = line[..Math.Min(position, line.Length)];
        NameCompletions.AddTo(root);
        foreach (string suggestion in For(root, line))
            Console.Out.WriteLine(suggestion);
        return ExitCode.Success;
    }

    /// <summary>Returns what can stand at the end of a line, as whole words. The line begins with the name of the program.</summary>
    public static IReadOnlyList<string> For(RootCommand root, string line)
    {
        line = line.TrimStart();
        line = line[(line.IndexOf(' ', StringComparison.Ordinal) + 1)..].TrimStart();
        string word = line[(line.LastIndexOf(' ') + 1)..];
        // The parser completes the value of --option=value as if it were a word of its own.
        int equals = word.StartsWith("--", StringComparison.Ordinal) ? word.IndexOf('=', StringComparison.Ordinal) + 1 : 0;
        if (equals > 0)
            line = $"{line[..(line.Length - word.Length + equals - 1)]} {word[equals..]}";
        string[] found =
        [
            .. root.Parse(line, CommandLineText.Literal)
                .GetCompletions(line.Length)
                .Select(static item => item.InsertText ?? item.Label)
                // Aliases of --help, and one-letter options, which are not shorter to complete than to type.
                .Where(static text => !text.StartsWith('/') && (text.Length != 2 || text[0] != '-'))
                .Distinct(StringComparer.Ordinal)
                .Select(text => word[..equals] + text)
                .Where(text => text.StartsWith(word, StringComparison.Ordinal)),
        ];
        // All commands have the same dozen options. They are suggested after a dash, or if there is nothing else.
        string[] names = word.Length == 0 ? Array.FindAll(found, static text => !text.StartsWith('-')) : [];
        return names.Length > 0 ? names : found;
    }
}
