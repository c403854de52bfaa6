using System.Globalization;
using System.Text;
using System.Text.Json;
using Moldau.Encodings;

namespace Moldau.Schemas.Protobuf;

/// <summary>Writes values of types without parts.</summary>
internal static class ProtoScalar
{
    public static void Write(Utf8JsonWriter writer, string type, ProtoPart part)
    {
        switch (type)
        {
            case "bool":
                writer.WriteBooleanValue(part.Number != 0);
                break;
            case "float" when BitConverter.UInt32BitsToSingle((uint)part.Number) is var number && float.IsFinite(number):
                writer.WriteNumberValue(number);
                break;
            case "double" when BitConverter.UInt64BitsToDouble(part.Number) is var number && double.IsFinite(number):
                writer.WriteNumberValue(number);
                break;
            case "int32" or "sint32" or "sfixed32" or "uint32" or "fixed32":
                writer.WriteRawValue(TextOf(type, part));
                break;
            case "bytes":
                writer.WriteBase64StringValue(part.Bytes);
                break;
            default:
                writer.WriteStringValue(TextOf(type, part));
                break;
        }
    }

    /// <summary>Returns a value as text, as keys of maps are written.</summary>
    public static string TextOf(string type, ProtoPart part)
    {
        ulong number = part.Number;
        IFormattable value = type switch
        {
            // The first cast keeps the compiler from converting all of them to double.
            "int32" or "sfixed32" => (IFormattable)(int)number,
            "uint32" or "fixed32" => (uint)number,
            "sint32" => ZigZag.Decode32((uint)number),
            "int64" or "sfixed64" => (long)number,
            "sint64" => ZigZag.Decode64(number),
            "float" => BitConverter.UInt32BitsToSingle((uint)number),
            "double" => BitConverter.UInt64BitsToDouble(number),
            _ => number,
        };
        return type switch
        {
            "string" or "bytes" => Encoding.UTF8.GetString(part.Bytes.AsSpan()),
            "bool" => number != 0 ? "true" : "false",
            _ => value.ToString(null, CultureInfo.InvariantCulture),
        };
    }
}
