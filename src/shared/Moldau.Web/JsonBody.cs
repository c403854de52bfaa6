using System.Text;
using System.Text.Unicode;

namespace Moldau.Web;

/// <summary>
/// Finds the text in a body with JSON. Editors and shells on Windows write a byte order mark before it, and some of them UTF-16.
/// </summary>
internal static class JsonBody
{
    /// <summary>The message for a body that cannot be decoded.</summary>
    public const string NoUnicode = "the body is not in UTF-8";

    /// <summary>Returns the text in UTF-8 without a byte order mark; false if some of its bytes are no characters.</summary>
    public static bool TryDecode(ReadOnlyMemory<byte> body, out ReadOnlyMemory<byte> text)
    {
        if (body.Span is not ([0xFF, 0xFE, ..] or [0xFE, 0xFF, ..]))
        {
            text = body.Span is [0xEF, 0xBB, 0xBF, ..] ? body[3..] : body;
            return Utf8.IsValid(text.Span);
        }

        try
        {
            var utf16 = new UnicodeEncoding(bigEndian: body.Span[0] == 0xFE, byteOrderMark: false, throwOnInvalidBytes: true);
            text = Encoding.UTF8.GetBytes(utf16.GetString(body.Span[2..]));
            return true;
        }
        catch (DecoderFallbackException)
        {
            text = default;
            return false;
        }
    }
}
