using System.Buffers.Binary;
using System.Text;

namespace Moldau.Processes;

/// <summary>Writes values for a schema registry without the serializers of the product.</summary>
public static class SchemaWire
{
    /// <summary>Returns data after the id of its schema.</summary>
    public static byte[] Frame(int schemaId, ReadOnlySpan<byte> data)
    {
        byte[] framed = [0, 0, 0, 0, 0, .. data];
        BinaryPrimitives.WriteInt32BigEndian(framed.AsSpan(1), schemaId);
        return framed;
    }

    /// <summary>Returns Avro's encoding of integers, doubles and strings.</summary>
    public static byte[] Avro(params ReadOnlySpan<object> values)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        foreach (object value in values)
        {
            byte[] text = value is string letters ? Encoding.UTF8.GetBytes(letters) : [];
            if (value is double real)
                writer.Write(real);
            else
                writer.Write7BitEncodedInt64(ZigZag(value is string ? text.Length : Convert.ToInt64(value)));
            writer.Write(text);
        }

        return bytes.ToArray();
    }

    private static long ZigZag(long number) => (number << 1) ^ (number >> 63);
}
