using System.Buffers;

namespace Moldau.Tables.Decoding;

/// <summary>
/// Enumerates the properties of a JSON object several times as fast as <see cref="JsonParts"/>, because it validates nothing. For a look at each
/// record that a decoder reads afterwards.
/// </summary>
internal ref struct JsonSkimmer(ReadOnlySpan<byte> json)
{
    private static readonly SearchValues<byte> Structure = SearchValues.Create("{}[]\\"u8);

    private ReadOnlySpan<byte> rest = JsonParts.Trim(json) is [(byte)'{', ..] trimmed ? trimmed : default;

    public ReadOnlySpan<byte> Name { get; private set; }

    /// <summary>Gets the value, which is not empty. White space can follow a number or a literal.</summary>
    public ReadOnlySpan<byte> Value { get; private set; }

    public bool MoveNext()
    {
        if (!TrySkipTo((byte)'"', out ReadOnlySpan<byte> text) || LengthOfString(text) is not (> 0 and var length))
            return false;
        Name = text[1..(length - 1)];
        rest = text[length..];
        if (!TrySkipTo((byte)':', out text))
            return false;
        for (text = text[1..]; text is [<= (byte)' ', ..]; )
            text = text[1..];
        length = text switch
        {
            [(byte)'"', ..] => LengthOfString(text),
            [(byte)'{' or (byte)'[', ..] => LengthOfNested(text),
            _ => text.IndexOfAny((byte)',', (byte)'}'),
        };
        if (length <= 0)
            return false;
        Value = text[..length];
        rest = text[length..];
        return true;
    }

    // Both return 0 if the value does not end.
    private static int LengthOfString(ReadOnlySpan<byte> text)
    {
        for (int at = 1; at < text.Length && text[at..].IndexOfAny((byte)'"', (byte)'\\') is >= 0 and var next; at += next + 2)
        {
            if (text[at + next] == '"')
                return at + next + 1;
        }
        return 0;
    }

    // A bracket is within a string if an odd number of unescaped quotes precedes it.
    private static int LengthOfNested(ReadOnlySpan<byte> text)
    {
        for ((int at, int depth, int quotes) = (1, 1, 0); at < text.Length && text[at..].IndexOfAny(Structure) is >= 0 and var next; )
        {
            quotes += text.Slice(at, next).Count((byte)'"');
            byte found = text[at + next];
            at += next + (found == '\\' ? 2 : 1);
            if (found != '\\' && quotes % 2 == 0 && (depth += found is (byte)'{' or (byte)'[' ? 1 : -1) == 0)
                return at;
        }
        return 0;
    }

    private readonly bool TrySkipTo(byte wanted, out ReadOnlySpan<byte> text)
    {
        int at = 0;
        while (at < rest.Length && rest[at] != wanted)
            at++;
        text = rest[at..];
        return !text.IsEmpty;
    }
}
