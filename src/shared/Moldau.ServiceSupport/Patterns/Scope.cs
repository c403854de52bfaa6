using System.IO.Enumeration;

namespace Moldau.ServiceSupport.Patterns;

/// <summary>
/// Selects resources by patterns such as <c>billing-*</c>, <c>topic:billing-*</c> for one kind, and <c>!*-changelog</c> to leave some out.
/// </summary>
internal sealed class Scope
{
    private static readonly string[] Nouns =
    [
        "topic",
        "policy",
        "config",
        "user",
        "acl",
        "role",
        "quota",
        "schema",
        "table",
        "mirror",
        "connector",
    ];

    /// <summary>Stands for all names where a broker is asked whether it hides some.</summary>
    public const string AnyName = "moldau-any-name";

    private readonly Pattern[] patterns;

    /// <exception cref="FormatException">A pattern is invalid, or all patterns exclude.</exception>
    public Scope(IEnumerable<string> texts)
        : this([.. texts.Select(Parse)])
    {
        if (patterns.Length > 0 && patterns.All(static pattern => pattern.Excludes))
            throw new FormatException("a pattern with ! only takes from the others: add one such as '*'");
    }

    private Scope(Pattern[] patterns) => this.patterns = patterns;

    public static Scope Nothing { get; } = new(Array.Empty<string>());

    public static Scope Everything { get; } = new(["*"]);

    /// <summary>Returns this scope without some resources.</summary>
    public Scope Without(IEnumerable<(string Noun, string Name)> resources) =>
        new([.. patterns, .. resources.Select(static each => new Pattern(Excludes: true, each.Noun, each.Name))]);

    /// <summary>Returns this scope with the exceptions, and only those other patterns that begin with a text.</summary>
    public Scope Naming(string prefix) =>
        new(Array.FindAll(patterns, pattern => pattern.Excludes || pattern.Names.StartsWith(prefix, StringComparison.Ordinal)));

    /// <summary>Returns whether any resource of a kind may be included.</summary>
    public bool Reaches(string noun) => Of(noun).Any(static pattern => !pattern.Excludes) && !Excludes(noun, null);

    /// <summary>
    /// Returns whether a resource is included. One without a name concerns everybody, and only the pattern <c>*</c> includes it.
    /// </summary>
    public bool Includes(string noun, string? name) => Of(noun).Any(pattern => pattern.Matches(name)) && !Excludes(noun, name);

    /// <summary>Returns whether a resource is included by a pattern that names its kind.</summary>
    public bool IncludesByKind(string noun, string name) =>
        Includes(noun, name) && patterns.Any(pattern => pattern.Noun == noun && pattern.Matches(name));

    /// <summary>Returns the patterns that include resources of a kind, each with a name that stands for all that it matches.</summary>
    public IEnumerable<(string Pattern, string Name)> Samples(string noun) =>
        from pattern in Of(noun)
        let name = pattern.Names.Replace("*", AnyName, StringComparison.Ordinal).Replace('?', 'x')
        where !pattern.Excludes && !Excludes(noun, name)
        select (pattern.Names, name);

    /// <summary>Returns whether a resource is one of the exceptions.</summary>
    public bool Excludes(string noun, string? name) => Of(noun).Any(pattern => pattern.Excludes && pattern.Matches(name));

    private static Pattern Parse(string text)
    {
        bool excludes = text.Trim().StartsWith('!');
        string rest = text.Trim()[(excludes ? 1 : 0)..];
        (string? noun, string names) = rest.Split(':', 2) is [var first, var second] ? (first.ToLowerInvariant(), second) : (null, rest);
        string? problem =
            names.Length == 0 || (noun is not null && !Nouns.Contains(noun))
                ? $"expected one NAMES or KIND:NAMES, where KIND is {string.Join(", ", Nouns)}"
                : PatternSyntax.Reject(noun, names) ?? (excludes && noun is null ? PatternSyntax.RejectException(names) : null);
        return problem is null ? new Pattern(excludes, noun, names) : throw new FormatException($"'{text}': {problem}");
    }

    private IEnumerable<Pattern> Of(string noun) => patterns.Where(pattern => pattern.Noun is null || pattern.Noun == noun);

    private sealed record Pattern(bool Excludes, string? Noun, string Names)
    {
        public bool Matches(string? name) =>
            Names == "*" || (name is not null && FileSystemName.MatchesSimpleExpression(Names, name, ignoreCase: false));
    }
}
