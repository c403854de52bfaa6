using System.Buffers;
using System.Text.RegularExpressions;
using Moldau.Connect.Java;

namespace Moldau.Connect.Postgres;

/// <summary>Represents Debezium's lists of regular expressions. Each must match a whole name, in any letter case.</summary>
internal sealed partial class NamePatterns
{
    private static readonly SearchValues<char> Operators = SearchValues.Create(@"\[](){}*+?|^$");

    private readonly (string Text, JavaRegex Regex)[] patterns;

    /// <exception cref="ConfigException">An expression is invalid.</exception>
    public NamePatterns(string key, string? list)
    {
        Key = key;
        patterns = [.. Comma().Split(list ?? "").Select(static part => part.Trim()).Where(static part => part.Length > 0).Select(Compile)];
    }

    public string Key { get; }

    public bool IsEmpty => patterns.Length == 0;

    /// <summary>Gets the expressions that are plain names, apart from their dots.</summary>
    public IEnumerable<string> Literals =>
        patterns
            .Select(static pattern => pattern.Text.Replace(@"\.", ".", StringComparison.Ordinal))
            .Where(static text => !text.AsSpan().ContainsAny(Operators));

    /// <summary>Returns the place of the first expression that matches, or -1.</summary>
    public int IndexOf(string name) => Array.FindIndex(patterns, pattern => IsMatch(pattern.Regex, name));

    public bool Matches(string name) => IndexOf(name) >= 0;

    /// <summary>Returns whether a column matches under one of the names of its table.</summary>
    public bool MatchesColumn(IEnumerable<string> tables, string column) => !IsEmpty && tables.Any(table => Matches($"{table}.{column}"));

    /// <summary>Returns a warning for each expression that matches none of the names.</summary>
    /// <param name="kind">What the names are, as in <c>captured table</c>.</param>
    /// <param name="form">How they are written, as in <c>SCHEMA.TABLE</c>.</param>
    public IEnumerable<ConfigProblem> FindUnmatched(IEnumerable<string> names, string kind, string form) =>
        patterns
            .Where(pattern => !names.Any(name => IsMatch(pattern.Regex, name)))
            .Select(pattern => new ConfigProblem(
                Key,
                $"'{pattern.Text}' matches no {kind}. It must match the whole of {form}.",
                IsWarning: true
            ));

    // A comma within an expression is written with a backslash.
    [GeneratedRegex(@"(?<!\\),")]
    private static partial Regex Comma();

    private bool IsMatch(JavaRegex regex, string name)
    {
        try
        {
            return regex.Matches(name);
        }
        catch (RegexMatchTimeoutException)
        {
            throw new ConfigException(Key, $"an expression takes too long to match '{name}'. Simplify it");
        }
    }

    private (string Text, JavaRegex Regex) Compile(string text)
    {
        try
        {
            return (text, new JavaRegex(text.Replace(@"\,", ",", StringComparison.Ordinal), ignoresCase: true));
        }
        catch (FormatException invalid)
        {
            throw new ConfigException(Key, $"'{text}' is not a regular expression: {invalid.Message}. For any name, write .*");
        }
    }
}

/// <summary>Represents an include list or an exclude list.</summary>
internal sealed record NameFilter(NamePatterns Included, NamePatterns Excluded)
{
    /// <summary>Reads <c>KIND.include.list</c> and <c>KIND.exclude.list</c>, or the keys that they have replaced.</summary>
    public static NameFilter Read(ConnectConfig config, string kind)
    {
        NameFilter filter = new(List($"{kind}.include.list", $"{kind}.whitelist"), List($"{kind}.exclude.list", $"{kind}.blacklist"));
        return filter.Included.IsEmpty || filter.Excluded.IsEmpty
            ? filter
            : throw new ConfigException($"{kind}.exclude.list", $"cannot be combined with {kind}.include.list");

        NamePatterns List(string key, string oldKey)
        {
            string used = string.IsNullOrWhiteSpace(config.Originals.GetValueOrDefault(key)) ? oldKey : key;
            return new(used, config.Originals.GetValueOrDefault(used));
        }
    }

    public bool Admits(string name) => Included.IsEmpty ? !Excluded.Matches(name) : Included.Matches(name);

    public bool AdmitsColumn(IReadOnlyList<string> tables, string column) =>
        Included.IsEmpty ? !Excluded.MatchesColumn(tables, column) : Included.MatchesColumn(tables, column);
}
