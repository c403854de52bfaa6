using System.Buffers.Binary;
using System.Text;

namespace Moldau.Connect.Postgres;

/// <summary>Reads the fields of a message of <c>pgoutput</c>, in version 1 of its protocol.</summary>
internal ref struct MessageReader(ReadOnlySpan<byte> message)
{
    private const long EpochUs = 946_684_800_000_000;

    private ReadOnlySpan<byte> rest = message;

    public readonly char Next => (char)rest[0];

    public char Tag() => (char)Bytes(1)[0];

    public int Int16() => BinaryPrimitives.ReadInt16BigEndian(Bytes(2));

    public int Int32() => BinaryPrimitives.ReadInt32BigEndian(Bytes(4));

    /// <summary>Reads the id of an object or a transaction, which has no sign.</summary>
    public long Id() => (uint)Int32();

    public long Int64() => BinaryPrimitives.ReadInt64BigEndian(Bytes(8));

    /// <summary>Reads a time, which counts from the year 2000.</summary>
    public Stamp Time() => new(Int64() + EpochUs);

    public string Text() => Encoding.UTF8.GetString(Bytes(rest.IndexOf((byte)0) + 1)[..^1]);

    public ReadOnlySpan<byte> Bytes(int count)
    {
        ReadOnlySpan<byte> bytes = rest[..count];
        rest = rest[count..];
        return bytes;
    }

    public Relation Relation()
    {
        long oid = Id();
        string schema = Text();
        string name = Text();
        IdentityKind identity = Table.KindOf(Tag());
        var columns = new SentColumn[Int16()];
        for (int i = 0; i < columns.Length; i++)
        {
            bool isIdentity = (Tag() & 1) != 0;
            columns[i] = new(Text(), Id(), Int32(), isIdentity);
        }
        return new(oid, schema, name, identity, columns);
    }
}
