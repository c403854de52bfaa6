namespace Moldau.Client;

/// <summary>Compares the values of properties, which .NET programs often take from the enums of Confluent.Kafka.</summary>
internal static class Spelling
{
    /// <summary>
    /// Returns whether a text is one of Kafka's names, in any letter case, with or without its separators: <c>SaslSsl</c> is
    /// <c>SASL_SSL</c>.
    /// </summary>
    public static bool Spells(this string text, string name)
    {
        ReadOnlySpan<char> given = text.AsSpan().Trim();
        // The sign of a number is no separator.
        return given.Equals(name, StringComparison.OrdinalIgnoreCase)
            || (char.IsAsciiLetter(name[0]) && given.Equals(string.Concat(name.Split('_', '-')), StringComparison.OrdinalIgnoreCase));
    }
}
