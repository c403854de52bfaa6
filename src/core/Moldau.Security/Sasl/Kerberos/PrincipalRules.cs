using System.Globalization;
using System.Text.RegularExpressions;

namespace Moldau.Security.Sasl.Kerberos;

/// <summary>
/// Maps Kerberos principals such as <c>alice/admin@EXAMPLE.COM</c> to names of users (<c>sasl.kerberos.principal.to.local.rules</c>). The
/// first rule that applies decides: <c>DEFAULT</c> takes the first component of principals of the default realm,
/// <c>RULE:[n:format](regexp)s/pattern/replacement/g/L</c> rewrites principals with n components.
/// </summary>
public sealed partial class PrincipalRules
{
    private static readonly TimeSpan MatchTime = TimeSpan.FromSeconds(1);

    private readonly List<Func<string, string[], string?>> rules = [];

    /// <summary>Parses rules.</summary>
    /// <exception cref="FormatException">A rule is malformed.</exception>
    public PrincipalRules(IEnumerable<string> texts, string? defaultRealm)
    {
        foreach (string text in texts)
            rules.Add(text.Trim() == "DEFAULT" ? (realm, parts) => realm == defaultRealm ? parts[0] : null : Parse(text.Trim()));
    }

    /// <summary>Returns the name of the user; null if no rule applies.</summary>
    public string? Map(string principal)
    {
        int at = principal.LastIndexOf('@');
        if (at < 1)
            return principal.Length > 0 && !principal.Contains('/', StringComparison.Ordinal) ? principal : null;
        string realm = principal[(at + 1)..];
        string[] parts = principal[..at].Split('/');
        if (parts.Length > 2)
            return null;
        string? name = rules.Select(rule => rule(realm, parts)).FirstOrDefault(static name => name is not null);
        // A result that is no plain name would be a principal again.
        return name is { Length: > 0 } && !name.Contains('/', StringComparison.Ordinal) && !name.Contains('@', StringComparison.Ordinal)
            ? name
            : null;
    }

    private static Func<string, string[], string?> Parse(string text)
    {
        Match rule = Rule().Match(text);
        if (!rule.Success)
            throw new FormatException($"'{text}' is neither DEFAULT nor RULE:[n:format](regexp)s/pattern/replacement/g/L");
        int count = int.Parse(rule.Groups["count"].ValueSpan, NumberStyles.None, CultureInfo.InvariantCulture);
        string format = rule.Groups["format"].Value,
            replacement = rule.Groups["to"].Value;
        Regex? match = rule.Groups["match"].Success ? New($"^(?:{rule.Groups["match"].Value})$") : null,
            from = rule.Groups["from"].Success ? New(rule.Groups["from"].Value) : null;
        int times = rule.Groups["all"].Success ? -1 : 1;
        return (realm, parts) =>
        {
            if (parts.Length != count)
                return null;
            string[] values = [realm, .. parts];
            string name = Parameter().Replace(format, found => values.ElementAtOrDefault(found.Value[1] - '0') ?? "");
            if (match?.IsMatch(name) == false)
                return null;
            if (from is not null)
                name = from.Replace(name, replacement, times);
            return rule.Groups["case"].Value switch
            {
                "L" => name.ToLowerInvariant(),
                "U" => name.ToUpperInvariant(),
                _ => name,
            };
        };
    }

    private static Regex New(string pattern)
    {
        try
        {
            return new Regex(pattern, RegexOptions.CultureInvariant, MatchTime);
        }
        catch (ArgumentException e)
        {
            throw new FormatException(e.Message);
        }
    }

    [GeneratedRegex(
        @"^RULE:\[(?<count>[0-9]):(?<format>[^\]]*)\](\((?<match>[^)]*)\))?(s/(?<from>[^/]*)/(?<to>[^/]*)/(?<all>g)?)?/?(?<case>L|U)?$",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex Rule();

    [GeneratedRegex(@"\$[0-9]")]
    private static partial Regex Parameter();
}
