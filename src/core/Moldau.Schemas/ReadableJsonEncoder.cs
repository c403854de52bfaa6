using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;

namespace Moldau.Schemas;

/// <summary>
/// Escapes only quotes, backslashes, control characters and line separators in JSON, so that text can be read and searched. .NET's own
/// encoders escape all emoji, among others. The output is not safe inside HTML.
/// </summary>
public sealed class ReadableJsonEncoder : JavaScriptEncoder
{
    private static readonly SearchValues<byte> PlainAscii = SearchValues.Create([
        .. Enumerable.Range(0, 0x80).Where(static value => !IsEscaped(value)).Select(static value => (byte)value),
    ]);

    private ReadableJsonEncoder() { }

    /// <summary>Gets the encoder.</summary>
    public static ReadableJsonEncoder Instance { get; } = new();

    /// <inheritdoc/>
    public override int MaxOutputCharactersPerInputCharacter => UnsafeRelaxedJsonEscaping.MaxOutputCharactersPerInputCharacter;

    /// <inheritdoc/>
    public override bool WillEncode(int unicodeScalar) => IsEscaped(unicodeScalar);

    /// <inheritdoc/>
    public override unsafe int FindFirstCharacterToEncode(char* text, int textLength)
    {
        ReadOnlySpan<char> all = new(text, textLength);
        for (int i = 0, length; i < all.Length; i += length)
        {
            if (Rune.DecodeFromUtf16(all[i..], out Rune rune, out length) != OperationStatus.Done || IsEscaped(rune.Value))
                return i;
        }

        return -1;
    }

    /// <inheritdoc/>
    public override int FindFirstCharacterToEncodeUtf8(ReadOnlySpan<byte> utf8Text) =>
        utf8Text.ContainsAnyExcept(PlainAscii) ? base.FindFirstCharacterToEncodeUtf8(utf8Text) : -1;

    /// <inheritdoc/>
    public override unsafe bool TryEncodeUnicodeScalar(
        int unicodeScalar,
        char* buffer,
        int bufferLength,
        out int numberOfCharactersWritten
    ) => UnsafeRelaxedJsonEscaping.TryEncodeUnicodeScalar(unicodeScalar, buffer, bufferLength, out numberOfCharactersWritten);

    private static bool IsEscaped(int value) => value is < ' ' or '"' or '\\' or (>= 0x7F and <= 0x9F) or 0x2028 or 0x2029;
}
