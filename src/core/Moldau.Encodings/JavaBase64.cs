namespace Moldau.Encodings;

/// <summary>Decodes Base64 that people type. Java ignores the unused bits of the last digit, while .NET refuses them unless they are zero.</summary>
internal static class JavaBase64
{
    /// <summary>Returns the bytes of padded Base64; null if the text is not that.</summary>
    public static byte[]? Decode(string text)
    {
        text = text.TrimEnd();
        string digits = text.TrimEnd('=');
        int padding = text.Length - digits.Length;
        byte[] bytes = new byte[text.Length];
        // With digits in place of the padding, the unused bits land in extra bytes, which are cut off.
        return padding <= 2 && Convert.TryFromBase64String(digits.PadRight(text.Length, 'A'), bytes, out int length)
            ? bytes[..(length - padding)]
            : null;
    }
}
