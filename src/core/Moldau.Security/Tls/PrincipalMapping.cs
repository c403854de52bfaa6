using System.Text;
using System.Text.RegularExpressions;

namespace Moldau.Security.Tls;

/// <summary>
/// Maps the distinguished name of a certificate to the name of a principal (<c>ssl.principal.mapping.rules</c>). The first rule that
/// matches the whole name decides. Immutable.
/// </summary>
public sealed class PrincipalMapping
{
    private const string Default = "DEFAULT",
        RulePrefix = "RULE:";

    // Clients choose the name, so that a careless expression must not hold a thread. The limit is of real time, and has to outlast a
    // garbage collection or CPU throttling.
    private static readonly TimeSpan LongestMatch = TimeSpan.FromSeconds(1);

    private readonly List<Rule> rules = [];

    private PrincipalMapping() { }

    /// <summary>
    /// Parses rules: <c>DEFAULT</c>, or <c>RULE:pattern/replacement/</c> with an optional <c>L</c> or <c>U</c> for lower or upper case,
    /// separated by commas.
    /// </summary>
    /// <exception cref="TlsStoreException">A rule is malformed.</exception>
    public static PrincipalMapping Parse(string? text)
    {
        var mapping = new PrincipalMapping();
        text = (text ?? Default).Trim();
        for (int at = 0; at < text.Length; )
        {
            int start = at;
            if (char.IsWhiteSpace(text[at]) || text[at] == ',')
            {
                at++;
                continue;
            }

            if (text.AsSpan(at).StartsWith(RulePrefix, StringComparison.Ordinal))
                mapping.rules.Add(ParseRule(text, ref at));
            else if (text.AsSpan(at).StartsWith(Default, StringComparison.Ordinal))
            {
                mapping.rules.Add(Rule.Unchanged);
                at += Default.Length;
            }

            if (at == start || text[at..].TrimStart() is { Length: > 0 } next && next[0] != ',')
                throw Malformed(text[start..]);
        }

        return mapping;
    }

    /// <summary>Returns the name of the principal; null if no rule matches.</summary>
    public string? NameOf(string distinguishedName)
    {
        foreach (Rule rule in rules)
        {
            if (rule.Apply(distinguishedName) is { } name)
                return name;
        }

        return null;
    }

    private static Rule ParseRule(string text, ref int at)
    {
        string rest = text[at..];
        at += RulePrefix.Length;
        string pattern = ReadPart(text, ref at) ?? throw Malformed(rest);
        string replacement = ReadPart(text, ref at) ?? throw Malformed(rest);
        char letterCase = at < text.Length && text[at] is 'L' or 'U' ? text[at++] : ' ';
        try
        {
            return new Rule(
                new Regex($@"\A(?:{pattern})\z", RegexOptions.CultureInvariant, LongestMatch),
                new Regex(pattern, RegexOptions.CultureInvariant, LongestMatch),
                replacement,
                letterCase
            );
        }
        catch (ArgumentException e)
        {
            throw new TlsStoreException($"ssl.principal.mapping.rules: '{pattern}' is not a valid regular expression: {e.Message}", e);
        }
    }

    // Returns the text up to the next slash that is not escaped; null if there is none.
    private static string? ReadPart(string text, ref int at)
    {
        for (int end = at; end < text.Length; end++)
        {
            if (text[end] == '\\')
                end++;
            else if (text[end] == '/')
            {
                string part = text[at..end];
                at = end + 1;
                return part;
            }
        }

        return null;
    }

    private static TlsStoreException Malformed(string rule) =>
        new(
            $"ssl.principal.mapping.rules: '{rule}' is not a rule; expected DEFAULT or RULE:pattern/replacement/ with an optional L or U at its end"
        );

    private sealed record Rule(Regex? Whole, Regex? Each, string Replacement, char LetterCase)
    {
        public static Rule Unchanged { get; } = new(null, null, "", ' ');

        public string? Apply(string name)
        {
            if (Whole is null)
                return name;
            try
            {
                if (!Whole.IsMatch(name))
                    return null;
                string result = Each!.Replace(name, Expand);
                return LetterCase switch
                {
                    'L' => result.ToLowerInvariant(),
                    'U' => result.ToUpperInvariant(),
                    _ => result,
                };
            }
            catch (RegexMatchTimeoutException)
            {
                return null;
            }
        }

        // Java's rules: a backslash escapes the next character, and $ is followed by the number of a group, which takes as many digits as
        // there are groups.
        private string Expand(Match match)
        {
            var text = new StringBuilder();
            for (int i = 0; i < Replacement.Length; i++)
            {
                char next = Replacement[i];
                if (next == '\\' && i + 1 < Replacement.Length)
                    text.Append(Replacement[++i]);
                else if (next == '$' && TryReadGroup(match, ref i, out string value))
                    text.Append(value);
                else
                    text.Append(next);
            }

            return text.ToString();
        }

        private bool TryReadGroup(Match match, ref int at, out string value)
        {
            int group = -1,
                end = at + 1;
            for (; end < Replacement.Length && char.IsAsciiDigit(Replacement[end]); end++)
            {
                int longer = (Math.Max(group, 0) * 10) + (Replacement[end] - '0');
                if (longer >= match.Groups.Count)
                    break;
                group = longer;
            }

            value = group < 0 ? "" : match.Groups[group].Value;
            if (group >= 0)
                at = end - 1;
            return group >= 0;
        }
    }
}
