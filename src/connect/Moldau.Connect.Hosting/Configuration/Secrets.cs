using System.Text.RegularExpressions;
using Moldau.Connect.Configuration;

namespace Moldau.Connect.Hosting.Configuration;

/// <summary>
/// Removes the secrets of a configuration from text that a plug-in or a library has written, before it gets into a log, a status or a
/// response. Immutable.
/// </summary>
internal sealed partial class Secrets
{
    // Shorter values, such as a provider's "1", would garble the text and protect nothing.
    private const int LengthMin = 3;
    private const string Hidden = "[hidden]";
    private const string BeforeSalt = ".with.salt.";

    private readonly string[] values;

    private Secrets(IEnumerable<string> values) =>
        this.values = [.. values.Where(static each => each.Length >= LengthMin).Distinct().OrderByDescending(static each => each.Length)];

    /// <summary>Gets the instance that hides nothing.</summary>
    public static Secrets None { get; } = new([]);

    /// <summary>Returns whether the name of a key says that its value is secret.</summary>
    public static bool IsSecret(string key) => SecretName().IsMatch(key);

    /// <summary>Returns the text of a problem, without the salt that its key may have.</summary>
    public static string Describe(ConfigProblem problem) =>
        (problem.Key.Split(BeforeSalt, 2) is [var mask, _] ? problem with { Key = mask + BeforeSalt + Hidden } : problem).ToString();

    /// <summary>Returns an instance that also hides passwords, what config providers have returned, and credentials within URLs.</summary>
    /// <param name="keys">The keys, of which some have the type of a password.</param>
    /// <param name="given">The configuration with its placeholders.</param>
    /// <param name="resolved">The configuration without them.</param>
    public Secrets With(ConfigDef keys, Properties given, Properties resolved) =>
        new([
            .. values,
            .. from pair in resolved
            where IsSecret(pair.Key) || keys.Find(pair.Key)?.Type == ConfigType.Password || given.GetValueOrDefault(pair.Key) != pair.Value
            select pair.Value.Trim(),
            .. from pair in resolved from Match match in Embedded().Matches(pair.Value) select match.Groups["secret"].Value,
            // The salt of a mask is the end of its key.
            .. from key in resolved.Keys from salt in key.Split(BeforeSalt, 2).Skip(1) select salt,
        ]);

    /// <summary>Returns a text without the secrets.</summary>
    public string Hide(string text)
    {
        foreach (string secret in values)
            text = Hide(text, secret);
        return text;
    }

    // Only whole words: hiding a part of a known word would give the secret away.
    private static string Hide(string text, string secret)
    {
        int from = 0;
        while (text.IndexOf(secret, from, StringComparison.Ordinal) is >= 0 and var at)
        {
            int end = at + secret.Length;
            bool isPart = (at > 0 && char.IsLetterOrDigit(text[at - 1])) || (end < text.Length && char.IsLetterOrDigit(text[end]));
            if (!isPart)
                text = string.Concat(text.AsSpan(0, at), Hidden, text.AsSpan(end));
            from = at + (isPart ? 1 : Hidden.Length);
        }

        return text;
    }

    [GeneratedRegex(
        @"password|secret|jaas\.config$|user\.info$|token$|keystore\.key$|api\.?key$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex SecretName();

    [GeneratedRegex(
        """://[^/:@\s]*:(?<secret>[^/@\s]+)@|(password|secret)\s*=\s*("(?<secret>[^"]+)"|'(?<secret>[^']+)'|(?<secret>[^&;\s]+))""",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex Embedded();
}
