using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Encodings;
using Moldau.Schemas;
using Moldau.Schemas.Protobuf;
using Moldau.Schemas.Text;
using Moldau.Tables.Columns;
using static Moldau.Tables.Decoding.ProtoShape;

namespace Moldau.Tables.Decoding;

/// <summary>Reads a Protobuf message into columns. Of a field that occurs twice the last value counts, and messages are merged.</summary>
internal sealed class ProtoRecordDecoder(ParsedProtoSchema schema, string message) : RecordDecoder
{
    private readonly ProtoShape root = ProtoShape.Of(schema, message);
    private readonly ProtoDecoder printer = new(schema) { JsonBytesMax = JsonBytesMax };

    public override Shape Shape => root;

    public override void Read(ReadOnlySpan<byte> data, Binding target, int slot) => SetBytes(data, root, target, slot);

    // A wider integer has the same encoding.
    public override void Identify(ReadOnlySpan<byte> key, KeyIdentity identity)
    {
        identity.AddTypeName(message);
        identity.AddBytes(key);
    }

    private static void SetNumber(ulong bits, ProtoShape shape, Binding target, int slot)
    {
        if (shape.How is Reading.Float or Reading.Double)
            target.SetReal(
                slot,
                shape.How == Reading.Float ? BitConverter.UInt32BitsToSingle((uint)bits) : BitConverter.UInt64BitsToDouble(bits)
            );
        else if (shape.How is Reading.UInt64 or Reading.Fixed64)
            target.SetDecimal(slot, bits);
        else if (shape.How != Reading.Enum)
            target.SetInteger(slot, IntegerOf(bits, shape.How));
        else if (shape.Constants!.TryGetValue((int)bits, out byte[]? name))
            target.SetBytes(slot, name);
        else
            target.SetText(slot, ((int)bits).ToString());
    }

    private static long IntegerOf(ulong bits, Reading how) =>
        how switch
        {
            Reading.Bool => bits == 0 ? 0 : 1,
            Reading.Int32 or Reading.SFixed32 => (int)bits,
            Reading.UInt32 or Reading.Fixed32 => (uint)bits,
            Reading.SInt32 => ZigZag.Decode32((uint)bits),
            Reading.SInt64 => ZigZag.Decode64(bits),
            _ => (long)bits,
        };

    // The well-known types have up to four integers, and the decimal has bytes as its first field.
    private static void SetWellKnown(ReadOnlySpan<byte> data, ProtoShape shape, Binding target, int slot)
    {
        Span<long> field = stackalloc long[5];
        ReadOnlySpan<byte> first = default;
        for (var input = new ProtoInput(data, SchemaDataException.Of); !input.IsEnd; )
        {
            (int number, ProtoWireType wire) = input.ReadTag();
            if (wire == ProtoWireType.Varint && number < field.Length)
                field[number] = (long)input.ReadVarint();
            else if (wire == ProtoWireType.Bytes && number == 1)
                first = input.ReadBytes();
            else
                input.Skip(number, wire);
        }
        if (shape.How == Reading.Timestamp)
            target.SetTime(slot, field[1], (int)field[2]);
        else if (shape.How == Reading.TimeOfDay)
            target.SetTime(slot, ((int)field[1] * 3600L) + ((int)field[2] * 60L) + (int)field[3], (int)field[4]);
        else if (shape.How == Reading.Date)
            SetDate((int)field[1], (int)field[2], (int)field[3], target, slot);
        else if (shape.Kind == TypeKind.String)
            target.SetText(slot, Decimals.ToText(first, (int)field[3]));
        else
            target.SetDecimal(slot, Rescale(Decimals.Read(first), shape.Scale - (long)(int)field[3]));
    }

    private static void SetDate(int year, int month, int day, Binding target, int slot)
    {
        if (year is >= 1 and <= 9999 && month is >= 1 and <= 12 && day >= 1 && day <= DateTime.DaysInMonth(year, month))
            target.SetInteger(slot, new DateOnly(year, month, day).DayNumber - TimeText.EpochDay);
        else if ((year, month, day) != (0, 0, 0))
            throw new SchemaDataException($"{year}-{month}-{day} is no complete date");
    }

    private static Int128 Rescale(Int128 unscaled, long digits)
    {
        if (digits == 0)
            return unscaled;
        int scale = (int)Math.Clamp(digits, -2 * IcebergType.PrecisionMax, 2 * IcebergType.PrecisionMax);
        return new TypedDecimal(unscaled, 0).Rescale(scale) is { } value
            ? Int128.CreateSaturating(value)
            : throw new SchemaDataException("a decimal has more places than its field declares");
    }

    private void SetBytes(ReadOnlySpan<byte> data, ProtoShape shape, Binding target, int slot)
    {
        switch (shape.How)
        {
            case Reading.Text:
                target.SetText(slot, data);
                break;
            case Reading.Bytes:
                target.SetBytes(slot, data);
                break;
            case Reading.Message:
                ReadMessage(data, shape, target, target.Open(slot));
                break;
            case Reading.Json:
                target.SetText(slot, printer.DecodeToJson(data, shape.MessageName!));
                break;
            case Reading.Wrapper:
                ReadOnly(data, 1, shape.Wrapped!, target, slot);
                break;
            case Reading.Map:
                target.Open(slot);
                int entry = target.AddElement();
                ReadOnly(data, 1, shape.Parts[0], target.Children[0], entry);
                ReadOnly(data, 2, shape.Parts[1], target.Children[1], entry);
                break;
            default:
                SetWellKnown(data, shape, target, slot);
                break;
        }
    }

    private void ReadMessage(ReadOnlySpan<byte> data, ProtoShape shape, Binding target, int slot)
    {
        List<byte>? unknown = null;
        for (var input = new ProtoInput(data, SchemaDataException.Of); !input.IsEnd; )
        {
            int start = input.Position;
            (int number, ProtoWireType wire) = input.ReadTag();
            if (!shape.Positions.TryGetValue(number, out int position))
            {
                input.Skip(number, wire);
                (unknown ??= []).AddRange(data[start..input.Position]);
                continue;
            }
            foreach (int other in shape.Parts[position].OneOf)
            {
                if (other != position)
                    target.Children[other].SetNull(slot);
            }
            ReadField(ref input, number, wire, shape.Parts[position], target.Children[position], slot);
        }
        for (int i = 0; i < shape.Parts.Length; i++)
        {
            if (shape.Parts[i].HasDefault && !target.Children[i].Has(slot))
                SetDefault(shape.Parts[i], target.Children[i], slot);
        }
        if (unknown is not null)
            target.RescueField("#unknown", RescuedValue.Base64([.. unknown]));
    }

    // Reads one field of a wrapper or of the entry of a map.
    private void ReadOnly(ReadOnlySpan<byte> data, int wanted, ProtoShape shape, Binding target, int slot)
    {
        for (var input = new ProtoInput(data, SchemaDataException.Of); !input.IsEnd; )
        {
            (int number, ProtoWireType wire) = input.ReadTag();
            if (number == wanted)
                ReadField(ref input, number, wire, shape, target, slot);
            else
                input.Skip(number, wire);
        }
        if (!target.Has(slot))
            SetDefault(shape, target, slot);
    }

    private void SetDefault(ProtoShape shape, Binding target, int slot)
    {
        if (shape.How is Reading.Repeated or Reading.Map)
            target.Open(slot);
        else if (shape.Wire == ProtoWireType.Bytes)
            SetBytes([], shape, target, slot);
        else
            SetNumber(0, shape, target, slot);
    }

    private void ReadField(ref ProtoInput input, int number, ProtoWireType wire, ProtoShape shape, Binding target, int slot)
    {
        if (shape.How == Reading.Repeated)
        {
            target.Open(slot);
            ProtoShape element = shape.Parts[0];
            if (wire != ProtoWireType.Bytes || element.Wire == ProtoWireType.Bytes)
            {
                ReadField(ref input, number, wire, element, target.Children[0], target.AddElement());
                return;
            }
            for (var packed = new ProtoInput(input.ReadBytes(), SchemaDataException.Of); !packed.IsEnd; )
                ReadField(ref packed, number, element.Wire, element, target.Children[0], target.AddElement());
        }
        else if (wire == ProtoWireType.StartGroup && shape.How >= Reading.Message)
            SetBytes(input.ReadGroup(number), shape, target, slot);
        else if (wire != shape.Wire)
            throw input.Error($"the field {number} is encoded as {wire}, but its type needs {shape.Wire}");
        else if (wire == ProtoWireType.Bytes)
            SetBytes(input.ReadBytes(), shape, target, slot);
        else if (wire == ProtoWireType.Varint)
            SetNumber(input.ReadVarint(), shape, target, slot);
        else
            SetNumber(wire == ProtoWireType.Fixed32 ? input.ReadFixed32() : input.ReadFixed64(), shape, target, slot);
    }
}
