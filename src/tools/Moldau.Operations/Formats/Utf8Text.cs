using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace Moldau.Operations.Formats;

/// <summary>
/// Finds and explains input that is not UTF-8. Such input is refused: its bytes do not tell Windows-1252 from Windows-1250, and a wrong guess
/// would store other letters.
/// </summary>
internal static class Utf8Text
{
    /// <summary>What to do about a file in another encoding.</summary>
    public const string Advice = "Save the file as UTF-8, or convert it, for example with 'iconv -f WINDOWS-1252 -t UTF-8'";

    /// <summary>Returns the position of the first byte that is not part of a character; -1 if there is none.</summary>
    public static int FindInvalid(ReadOnlySpan<byte> text)
    {
        if (Utf8.IsValid(text))
            return -1;
        int position = 0;
        while (Rune.DecodeFromUtf8(text[position..], out _, out int length) == OperationStatus.Done)
            position += length;
        return position;
    }

    /// <summary>Returns the error message for an invalid byte.</summary>
    public static string Explain(byte invalid) => $"the byte 0x{invalid:X2} is not UTF-8. {Advice}";
}
