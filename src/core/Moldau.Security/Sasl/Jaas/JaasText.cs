namespace Moldau.Security.Sasl.Jaas;

/// <summary>
/// Parses JAAS configurations as Java and Kafka write them. Errors tell the line and column, and never the text, which may be a secret.
/// </summary>
public static class JaasText
{
    private static readonly string[] Flags = ["required", "requisite", "sufficient", "optional"];

    /// <summary>Parses the value of <c>sasl.jaas.config</c>, which has one login module.</summary>
    /// <exception cref="FormatException">The text is malformed, or has no login module or several.</exception>
    public static JaasEntry ParseEntry(string text)
    {
        var tokens = new JaasTokens(text);
        tokens.Next();
        if (tokens.IsAtEnd)
            throw tokens.Error("a login module is needed, such as org.apache.kafka.common.security.plain.PlainLoginModule");
        JaasEntry entry = ReadEntry(tokens);
        tokens.Next();
        return tokens.IsAtEnd ? entry : throw tokens.Error("only one login module is allowed here");
    }

    /// <summary>Parses a file with sections such as <c>KafkaServer { … };</c>. Returns the login modules of each section.</summary>
    /// <exception cref="FormatException">The text is malformed.</exception>
    public static IReadOnlyDictionary<string, IReadOnlyList<JaasEntry>> ParseFile(string text)
    {
        var sections = new Dictionary<string, IReadOnlyList<JaasEntry>>(StringComparer.Ordinal);
        var tokens = new JaasTokens(text);
        for (tokens.Next(); !tokens.IsAtEnd; tokens.Next())
        {
            string name = tokens.Word ?? throw tokens.Error("the name of a section is needed, such as KafkaServer");
            if (sections.ContainsKey(name))
                throw tokens.Error($"section {name} exists already");
            tokens.Next();
            if (tokens.Sign != '{')
                throw tokens.Error($"'{{' is needed after {name}");
            sections.Add(name, ReadEntries(tokens, name));
            tokens.Next();
            if (tokens.Sign != ';')
                throw tokens.Error($"';' is needed after the '}}' of {name}");
        }

        return sections;
    }

    /// <summary>Returns an entry as text that <see cref="ParseEntry"/> reads. It contains the secrets.</summary>
    public static string Write(JaasEntry entry) =>
        $"{entry.Module} required{string.Concat(entry.Options.Select(static option => $" \"{Escape(option.Key)}\"=\"{Escape(option.Value)}\""))};";

    private static string Escape(string value) =>
        value
            .Replace("\\", "\\\\", StringComparison.Ordinal)
            .Replace("\"", "\\\"", StringComparison.Ordinal)
            .Replace("\n", "\\n", StringComparison.Ordinal)
            .Replace("\r", "\\r", StringComparison.Ordinal);

    private static List<JaasEntry> ReadEntries(JaasTokens tokens, string section)
    {
        List<JaasEntry> entries = [];
        for (tokens.Next(); tokens.Sign != '}'; tokens.Next())
        {
            if (tokens.IsAtEnd)
                throw tokens.Error($"section {section} is not closed with '}}'");
            entries.Add(ReadEntry(tokens));
        }

        return entries.Count > 0 ? entries : throw tokens.Error($"section {section} has no login module");
    }

    // The first token has been read.
    private static JaasEntry ReadEntry(JaasTokens tokens)
    {
        string module = tokens.Word ?? throw tokens.Error("the class of a login module is needed");
        tokens.Next();
        if (tokens.Word is not { } flag || !Flags.Contains(flag, StringComparer.OrdinalIgnoreCase))
            throw tokens.Error($"after the login module, one of {string.Join(", ", Flags)} is needed");
        var options = new Dictionary<string, string>(StringComparer.Ordinal);
        for (tokens.Next(); tokens.Sign != ';'; tokens.Next())
        {
            if (tokens.IsAtEnd)
                throw tokens.Error("the login module must end with ';'");
            string key = tokens.Word ?? throw tokens.Error("an option or ';' is needed");
            tokens.Next();
            // Not the key itself: after a missing quote it may be a part of a password.
            if (tokens.Sign != '=')
                throw tokens.Error("'=' is needed after the name of an option");
            tokens.Next();
            options[key] = tokens.Word ?? throw tokens.Error("the option has no value; write \"\" for an empty one");
        }

        return new JaasEntry(module, options);
    }
}
