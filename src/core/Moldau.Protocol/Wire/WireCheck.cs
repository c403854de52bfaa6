using System.Buffers.Binary;
using System.Text.Unicode;
using Moldau.Encodings;
using Moldau.Protocol.Messages;

namespace Moldau.Protocol;

/// <summary>
/// Validates the bytes of a whole message before it is decoded. Every error is found here and names the field. A refused message allocates
/// no memory, whatever lengths it claims, and decoding after a successful check cannot fail.
/// </summary>
/// <remarks>
/// Stricter than Kafka, whose reader accepts these cases: a length below -1 for null; tags out of order or duplicate; a tagged field whose
/// content does not match its size; a varint of more than 32 bits; text that is not UTF-8.
/// </remarks>
internal ref struct WireCheck
{
    private readonly ReadOnlySpan<byte> bytes;
    private readonly List<WireLength>? lengths;
    private int at;
    private int end;
    private int start;
    private string reason = "";
    private bool acceptedByKafka;
    private string path = "";

    private WireCheck(ReadOnlySpan<byte> bytes, List<WireLength>? lengths)
    {
        this.bytes = bytes;
        this.lengths = lengths;
        end = bytes.Length;
    }

    /// <summary>Checks one message at the start of <paramref name="bytes"/>. Bytes after the message are ignored.</summary>
    /// <param name="schema">The schema of the message.</param>
    /// <param name="version">A version of the message.</param>
    /// <param name="bytes">The encoded message.</param>
    /// <param name="position">Position of <paramref name="bytes"/> in the input, added to the positions in errors.</param>
    /// <param name="lengths">Receives every length field, for tests that corrupt them.</param>
    /// <exception cref="WireFormatException">The bytes are not a valid message.</exception>
    public static void Run(
        MessageSchema schema,
        short version,
        ReadOnlySpan<byte> bytes,
        int position = 0,
        List<WireLength>? lengths = null
    )
    {
        var check = new WireCheck(bytes, lengths);
        if (!check.Walk(schema.Layout(version)))
            throw new WireFormatException(schema.Name + check.path, check.reason, position + check.start, check.acceptedByKafka);
    }

    private bool Walk(WireLayout layout)
    {
        foreach (WireStep step in layout.Steps)
        {
            if (step.Kind == WireStepKind.Fixed)
            {
                if (end - at < step.Size)
                    return FailFixed(step);
                at += step.Size;
            }
            else if (!Walk(step))
                return false;
        }

        return true;
    }

    private bool Walk(WireStep step)
    {
        if (step.Kind == WireStepKind.Tags)
            return WalkTags(step);
        bool good = step.Kind switch
        {
            WireStepKind.Fixed => end - at >= step.Size ? Skip(step.Size) : Fail(at, $"{step.Size} bytes needed, {end - at} left"),
            WireStepKind.Text => Text(step.Compact, step.Nullable),
            WireStepKind.Bytes => Length(step, out int length) && Skip(Math.Max(length, 0)),
            WireStepKind.FixedArray => Count(step, step.Size, out int count) && Skip(Math.Max(count, 0) * step.Size),
            WireStepKind.TextArray => TextArray(step),
            WireStepKind.StructArray => StructArray(step),
            WireStepKind.NullableStruct => Presence(step, out bool present) && (!present || Walk(step.Inner!)),
            _ => Walk(step.Inner!),
        };
        return good || Within(step.Fields[0]);
    }

    private bool StructArray(WireStep step)
    {
        if (!Count(step, step.Inner!.MinSize, out int count))
            return false;
        for (int i = 0; i < count; i++)
        {
            if (!Walk(step.Inner))
                return AtIndex(i);
        }

        return true;
    }

    private bool TextArray(WireStep step)
    {
        if (!Count(step, step.Compact ? 1 : 2, out int count))
            return false;
        for (int i = 0; i < count; i++)
        {
            if (!Text(step.Compact, false))
                return AtIndex(i);
        }

        return true;
    }

    private bool WalkTags(WireStep step)
    {
        int fieldStart = at;
        if (!ReadVarint(WireLengthKind.Tags, out uint count))
            return Named(".tags");
        // A tagged field takes at least two bytes: its tag and its size.
        if (count > (uint)(end - at) / 2)
            return Fail(fieldStart, $"{count} tagged fields, {end - at} bytes left") || Named(".tags");
        long last = -1;
        for (uint i = 0; i < count; i++)
        {
            if (!WalkTag(step, ref last))
                return false;
        }

        return true;
    }

    private bool WalkTag(WireStep step, ref long last)
    {
        int fieldStart = at;
        if (!ReadVarint(null, out uint tag))
            return Named(".tags");
        if (tag > int.MaxValue || tag <= last)
            return FailStricter(fieldStart, $"tag {tag} after tag {last}") || Named(".tags");
        last = tag;
        int sizeAt = at;
        if (!ReadVarint(WireLengthKind.TagSize, out uint size))
            return Named($".tags[{tag}]");
        if (size > (uint)(end - at))
            return FailStricter(sizeAt, $"size {size}, {end - at} bytes left") || Named($".tags[{tag}]");
        foreach ((int known, WireStep field) in step.Tagged)
        {
            if (known != tag)
                continue;
            int outer = end;
            end = at + (int)size;
            if (!Walk(field))
                return false;
            if (at != end)
                return FailStricter(sizeAt, $"size {size}, but the content takes {size - (uint)(end - at)}")
                    || Named("." + field.Fields[0].PropertyName);
            end = outer;
            return true;
        }

        return Skip((int)size);
    }

    private bool Text(bool compact, bool nullable)
    {
        int fieldStart = at;
        if (!ReadLength(compact ? WireLengthKind.CompactText : WireLengthKind.Text, out int length))
            return false;
        if (length < 0)
            return (length == -1 && nullable) || FailLength(fieldStart, length);
        if (length > Limits.StringBytes)
            return Fail(fieldStart, $"{length} bytes, more than {Limits.StringBytes}");
        if (length > end - at)
            return Fail(fieldStart, $"{length} bytes, {end - at} left");
        if (!Utf8.IsValid(bytes.Slice(at, length)))
            return FailStricter(fieldStart, "not UTF-8");
        return Skip(length);
    }

    private bool Count(WireStep step, int minSize, out int count)
    {
        int fieldStart = at;
        if (!Length(step, out count))
            return false;
        // Counting an empty element as one byte prevents a few bytes from claiming any number of elements.
        return (long)count * Math.Max(minSize, 1) <= end - at
            || Fail(fieldStart, $"{count} elements of at least {minSize} bytes, {end - at} bytes left");
    }

    private bool Length(WireStep step, out int length)
    {
        int fieldStart = at;
        if (!ReadLength(step.Compact ? WireLengthKind.Compact : WireLengthKind.Int32, out length))
            return false;
        if (length < 0)
            return (length == -1 && step.Nullable) || FailLength(fieldStart, length);
        return length <= end - at || Fail(fieldStart, $"length {length}, {end - at} bytes left");
    }

    private bool ReadLength(WireLengthKind kind, out int length)
    {
        length = 0;
        if (kind is WireLengthKind.Compact or WireLengthKind.CompactText)
        {
            if (!ReadVarint(kind, out uint raw))
                return false;
            length = (int)(raw - 1);
            return true;
        }

        int size = kind == WireLengthKind.Text ? sizeof(short) : sizeof(int);
        if (end - at < size)
            return Fail(at, $"a length of {size} bytes needed, {end - at} left");
        length =
            size == sizeof(short) ? BinaryPrimitives.ReadInt16BigEndian(bytes[at..]) : BinaryPrimitives.ReadInt32BigEndian(bytes[at..]);
        lengths?.Add(new WireLength(at, size, kind, length, end));
        return Skip(size);
    }

    private bool ReadVarint(WireLengthKind? kind, out uint value)
    {
        int used = Varint.TryRead(bytes[at..end], out value);
        if (used < 0)
            return FailStricter(at, Varint.Reason(used));
        if (used == 0)
            return Fail(at, Varint.Reason(used));
        if (kind is { } known)
            lengths?.Add(
                new WireLength(at, used, known, known is WireLengthKind.Tags or WireLengthKind.TagSize ? (int)value : (int)(value - 1), end)
            );
        return Skip(used);
    }

    /// <summary>Reads the byte before a nullable struct, which tells whether the struct is present.</summary>
    private bool Presence(WireStep step, out bool present)
    {
        present = at < end && (sbyte)bytes[at] > step.HighestNull;
        return at < end ? Skip(1) : Fail(at, "1 byte needed, 0 left");
    }

    private bool Skip(int count)
    {
        at += count;
        return true;
    }

    private bool Fail(int where, string why)
    {
        start = where;
        reason = why;
        // Kafka's reader does not limit a tagged field to its size, and reads on beyond it.
        acceptedByKafka |= end != bytes.Length;
        return false;
    }

    private bool FailStricter(int where, string why)
    {
        acceptedByKafka = true;
        return Fail(where, why);
    }

    private bool FailLength(int where, int length) =>
        length == -1 ? Fail(where, "null, which the version does not allow") : FailStricter(where, $"length {length}");

    private bool FailFixed(WireStep step)
    {
        int left = end - at;
        foreach (FieldSchema field in step.Fields)
        {
            int size = WireLayout.SizeOf(field.Kind)!.Value;
            if (left < size)
                return Fail(at, $"{size} bytes needed, {left} left") || Within(field);
            left -= size;
            at += size;
        }

        throw new InvalidOperationException("each field fits, but not their sum");
    }

    private bool Within(FieldSchema field) => Named("." + field.PropertyName);

    private bool AtIndex(int index)
    {
        path = $"[{index}]{path}";
        return false;
    }

    private bool Named(string name)
    {
        path = name + path;
        return false;
    }
}

/// <summary>Encoding of a length.</summary>
internal enum WireLengthKind
{
    /// <summary>Text: int16.</summary>
    Text,

    /// <summary>Text: unsigned varint of the length plus one.</summary>
    CompactText,

    /// <summary>Bytes, records and arrays: int32.</summary>
    Int32,

    /// <summary>Bytes, records and arrays: unsigned varint of the length plus one.</summary>
    Compact,

    /// <summary>The number of tagged fields: unsigned varint.</summary>
    Tags,

    /// <summary>The size of a tagged field: unsigned varint.</summary>
    TagSize,
}

/// <summary>A length field found by the check.</summary>
/// <param name="Position">Position of the length field.</param>
/// <param name="Size">Size of the length field.</param>
/// <param name="Kind">Encoding.</param>
/// <param name="Value">The length; -1 for null.</param>
/// <param name="End">End of the bytes that the length may cover.</param>
internal readonly record struct WireLength(int Position, int Size, WireLengthKind Kind, int Value, int End);
