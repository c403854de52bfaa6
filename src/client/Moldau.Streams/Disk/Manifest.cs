namespace Moldau.Streams.Disk;

/// <summary>Describes how far a store has followed its topic.</summary>
/// <param name="Offsets">The next offset to read, for each partition that the store follows. Never changed; 0 for those that are missing.</param>
/// <param name="CurrentAtMs">The last wall time at which the store is known to have missed no tombstone.</param>
internal sealed record Checkpoint(long[] Offsets, long CurrentAtMs)
{
    public static readonly Checkpoint Start = new([], 0);

    /// <summary>Gets the sum of the offsets.</summary>
    public long Progress { get; } = Offsets.Sum();

    public long OffsetOf(int index) => index < Offsets.Length ? Offsets[index] : 0;

    public Checkpoint With(int index, long offset)
    {
        long[] offsets = new long[Math.Max(Offsets.Length, index + 1)];
        Offsets.CopyTo(offsets, 0);
        offsets[index] = offset;
        return new Checkpoint(offsets, CurrentAtMs);
    }
}

/// <summary>Lists the tables that are the state of a store at a checkpoint. Replacing this file commits both together.</summary>
/// <param name="Identity">What the state was made from: cluster, topic, partition and layout.</param>
/// <param name="Checkpoint">The checkpoint.</param>
/// <param name="Tables">The tables, the newest one first.</param>
internal sealed record Manifest(string Identity, Checkpoint Checkpoint, TableDescription[] Tables)
{
    private const byte Version = 1;

    /// <summary>Reads bytes whose checksum is right.</summary>
    /// <exception cref="StoreDamagedException">They have another version.</exception>
    public static Manifest Read(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        if (reader.ReadByte() != Version)
            throw new StoreDamagedException($"its files have version {bytes[0]}, and this program reads version {Version}");
        return new Manifest(
            reader.ReadString(),
            new Checkpoint(reader.ReadList(reader.ReadInt64), reader.ReadInt64()),
            reader.ReadList(() =>
                new TableDescription(
                    reader.ReadInt64(),
                    new BlockPlace(reader.ReadInt64(), reader.ReadInt32()),
                    reader.ReadList(reader.ReadByte),
                    new KeyRangeSet(reader.ReadList(() => new KeyRange(reader.ReadList(reader.ReadByte), reader.ReadList(reader.ReadByte))))
                )
            )
        );
    }

    public byte[] ToBytes() =>
        BinaryLists.Write(writer =>
        {
            writer.Write(Version);
            writer.Write(Identity);
            writer.WriteList(Checkpoint.Offsets, writer.Write);
            writer.Write(Checkpoint.CurrentAtMs);
            writer.WriteList(Tables, table => Write(writer, table));
        });

    private static void Write(BinaryWriter writer, TableDescription table)
    {
        writer.Write(table.Id);
        writer.Write(table.Root.Position);
        writer.Write(table.Root.Length);
        writer.WriteList(table.FirstKey, writer.Write);
        writer.WriteList(table.Deleted.All, range =>
        {
            writer.WriteList(range.From, writer.Write);
            writer.WriteList(range.To, writer.Write);
        });
    }
}
