using System.Globalization;
using System.Text;
using Moldau.Protocol.Batches;

namespace Moldau.Storage.Checkpoints;

/// <summary>Computes the checksums in small text files.</summary>
public static class TextChecksum
{
    /// <summary>Returns the CRC-32C of a text in UTF-8 as eight hexadecimal digits.</summary>
    public static string Hex(string text) => Crc32C.Compute(Encoding.UTF8.GetBytes(text)).ToString("x8", CultureInfo.InvariantCulture);

    /// <summary>Returns a text after a line with its checksum. That covers <paramref name="owner"/>, so that no other file passes for it.</summary>
    public static string Seal(string owner, string text) => $"{Hex(owner + text)}\n{text}";

    /// <summary>Returns the text that was sealed; null if there is none or it is damaged.</summary>
    public static string? Unseal(string owner, string? content) =>
        content?.Split('\n', 2) is [var checksum, var text] && checksum == Hex(owner + text) ? text : null;
}
