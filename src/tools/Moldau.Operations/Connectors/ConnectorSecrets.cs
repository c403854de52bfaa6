using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Moldau.Operations.Connectors;

/// <summary>Removes secrets from what a worker says about a connector. Java's worker and its plugins quote them in their traces.</summary>
internal sealed partial class ConnectorSecrets
{
    private static readonly string[] TextFields = ["trace", "cause"];

    private readonly string[] secrets;

    /// <summary>Finds the secrets in a configuration.</summary>
    public ConnectorSecrets(IEnumerable<KeyValuePair<string, string>> config) =>
        secrets = [
            .. config
                .SelectMany(static entry => SecretsIn(entry.Key, entry.Value))
                .SelectMany(static secret =>
                    (string[])[secret, Uri.EscapeDataString(secret), Uri.UnescapeDataString(secret), Escaped(secret)]
                )
                .Select(static secret => secret.Trim())
                .Where(static secret => secret.Length > 0)
                .Distinct()
                .OrderByDescending(static secret => secret.Length),
        ];

    /// <summary>Returns a text without the secrets of the configuration, and without the credentials of any URL.</summary>
    public string Hide(string text)
    {
        // All are marked before any is replaced, because they can overlap.
        bool[] isSecret = new bool[text.Length];
        foreach (string secret in secrets)
        {
            for (int at = 0; (at = text.IndexOf(secret, at, StringComparison.Ordinal)) >= 0; at += secret.Length)
                isSecret.AsSpan(at, secret.Length).Fill(true);
        }

        foreach (Group found in Credential().Matches(text).Select(static match => match.Groups["secret"]))
            isSecret.AsSpan(found.Index, found.Length).Fill(true);
        var shown = new StringBuilder();
        for (int i = 0; i < text.Length; i++)
        {
            if (!isSecret[i])
                shown.Append(text[i]);
            else if (i == 0 || !isSecret[i - 1])
                shown.Append(ConnectorStatus.Hidden);
        }

        return shown.ToString();
    }

    /// <summary>Hides the secrets in all traces and causes of a status.</summary>
    public void HideIn(JsonNode? status)
    {
        foreach (JsonNode? item in status as JsonArray ?? [])
            HideIn(item);
        foreach ((string name, JsonNode? field) in (status as JsonObject ?? []).ToArray())
        {
            if (field is JsonValue && TextFields.Contains(name))
                status![name] = Hide($"{field}");
            else
                HideIn(field);
        }
    }

    // Of a URL only the credentials are secret. A JAAS entry or USER:PASSWORD is secret as a whole, and may be quoted in parts.
    private static IEnumerable<string> SecretsIn(string key, string value)
    {
        IEnumerable<string> parts = Credential().Matches(value).Select(static match => match.Groups["secret"].Value);
        if (ConnectorStatus.Shown(key, "value") != ConnectorStatus.Hidden || ConnectorStatus.Shown(key, value) != ConnectorStatus.Hidden)
            return parts;
        return key.EndsWith("user.info", StringComparison.OrdinalIgnoreCase) ? [value, value.Split(':', 2)[^1]] : parts.Append(value);
    }

    private static string Escaped(string secret) =>
        secret.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal).ReplaceLineEndings("\\n");

    // USER:PASSWORD@ or TOKEN@ in a URL, Oracle's USER/PASSWORD@, and parameters of URLs, connection strings and JAAS entries.
    [GeneratedRegex(
        """
            ://[^/@\s:]*:(?<secret>\S{1,1000})@ | ://(?<secret>[^/@\s:]+)@ | jdbc:oracle:\w+:[^/@\s]+/(?<secret>\S{1,1000})@
            | (?:password|passwd|pwd|secret|token|sig|signature|api[_-]?key|account[_-]?key|access[_-]?key) =
              (?: "(?<secret>[^"\n]+)" | '(?<secret>[^'\n]+)' | \{(?<secret>[^}\n]+)\} | (?<secret>[^\s&;"']+) )
            """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex Credential();
}
