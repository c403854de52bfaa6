using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Moldau.Security.Sasl.Scram;

/// <summary>Parses the attributes of SCRAM messages, which are <c>k=value</c> pairs between commas.</summary>
internal static class ScramText
{
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Decodes a message; false if it is too long or not valid UTF-8.</summary>
    public static bool TryDecode(ReadOnlySpan<byte> message, [NotNullWhen(true)] out string? text)
    {
        text = null;
        if (message.Length > Limits.ScramMessageBytes || message.Contains((byte)0))
            return false;
        try
        {
            text = Strict.GetString(message);
            return true;
        }
        catch (DecoderFallbackException)
        {
            return false;
        }
    }

    /// <summary>Splits a message into its attributes; null if one of them is malformed.</summary>
    public static List<KeyValuePair<string, string>>? Attributes(string text)
    {
        string[] parts = text.Split(',', Limits.ScramAttributes + 1);
        if (parts.Length > Limits.ScramAttributes)
            return null;
        List<KeyValuePair<string, string>> attributes = [];
        foreach (string part in parts)
        {
            int equals = part.IndexOf('=', StringComparison.Ordinal);
            if (equals < 1 || !part.AsSpan(0, equals).ContainsOnlyLetters())
                return null;
            attributes.Add(new(part[..equals], part[(equals + 1)..]));
        }

        return attributes;
    }

    /// <summary>Decodes Base64; null if the text is malformed.</summary>
    public static byte[]? Base64(string text)
    {
        byte[] target = new byte[text.Length];
        return Convert.TryFromBase64String(text, target, out int count) ? target[..count] : null;
    }

    /// <summary>Escapes a name: commas and equals signs separate attributes.</summary>
    public static string Escape(string name) =>
        name.Replace("=", "=3D", StringComparison.Ordinal).Replace(",", "=2C", StringComparison.Ordinal);

    /// <summary>Reverts <see cref="Escape"/>; null if the name has another equals sign.</summary>
    public static string? Unescape(string text)
    {
        string name = text.Replace("=2C", ",", StringComparison.Ordinal);
        return name.Replace("=3D", "", StringComparison.Ordinal).Contains('=', StringComparison.Ordinal)
            ? null
            : name.Replace("=3D", "=", StringComparison.Ordinal);
    }

    private static bool ContainsOnlyLetters(this ReadOnlySpan<char> text)
    {
        foreach (char c in text)
        {
            if (!char.IsAsciiLetter(c))
                return false;
        }

        return true;
    }
}
