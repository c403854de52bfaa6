using System.Globalization;
using System.Text;
using Moldau.Protocol.Batches;

namespace Moldau.Storage.Checkpoints;

/// <summary>Computes the checksums in small text files.</summary>
internal static class TextChecksum
{
    /// <summary>Returns the CRC-32C of a text in UTF-8.</summary>
    public static uint Of(string text) => Crc32C.Compute(Encoding.UTF8.GetBytes(text));

    /// <summary>Returns that checksum as eight hexadecimal digits.</summary>
    public static string Hex(string text) => Of(text).ToString("x8", CultureInfo.InvariantCulture);
}
