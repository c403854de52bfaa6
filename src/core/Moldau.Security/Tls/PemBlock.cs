namespace Moldau.Security.Tls;

/// <summary>Represents a block of PEM text.</summary>
/// <param name="Label">The label, such as <c>CERTIFICATE</c>.</param>
/// <param name="Bytes">The decoded content.</param>
internal readonly record struct PemBlock(string Label, byte[] Bytes)
{
    private const string Begin = "-----BEGIN ",
        End = "-----END ",
        Dashes = "-----";

    /// <summary>
    /// Returns the blocks of a text in order. Text between them is ignored, such as the attributes that <c>openssl pkcs12</c> writes. Line
    /// breaks may be missing, because a value in a properties file is often one long line.
    /// </summary>
    /// <exception cref="TlsStoreException">A block is damaged, or encrypted in a format without PKCS #8.</exception>
    public static IReadOnlyList<PemBlock> Parse(string text)
    {
        List<PemBlock> blocks = [];
        for (int at = text.IndexOf(Begin, StringComparison.Ordinal); at >= 0; at = text.IndexOf(Begin, at, StringComparison.Ordinal))
        {
            int labelEnd = text.IndexOf(Dashes, at + Begin.Length, StringComparison.Ordinal);
            string label = labelEnd < 0 ? "" : text[(at + Begin.Length)..labelEnd];
            int end = labelEnd < 0 ? -1 : text.IndexOf($"{End}{label}{Dashes}", labelEnd, StringComparison.Ordinal);
            if (end < 0)
                throw new TlsStoreException($"the PEM block {label} has no end: the text is cut off");
            blocks.Add(new PemBlock(label, Decode(label, text[(labelEnd + Dashes.Length)..end])));
            at = end;
        }

        return blocks;
    }

    private static byte[] Decode(string label, string body)
    {
        if (body.Contains("Proc-Type:", StringComparison.Ordinal))
        {
            throw new TlsStoreException(
                "the private key is encrypted in OpenSSL's old format; convert it with: openssl pkcs8 -topk8 -in OLD.key -out NEW.key"
            );
        }

        // Environment variables often contain the line breaks as two characters.
        string base64 = body.Replace("\\n", "", StringComparison.Ordinal).Replace("\\r", "", StringComparison.Ordinal);
        try
        {
            return Convert.FromBase64String(base64);
        }
        catch (FormatException e)
        {
            throw new TlsStoreException($"the PEM block {label} is damaged: it is not valid Base64", e);
        }
    }
}
