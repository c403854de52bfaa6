using System.Buffers.Binary;

namespace Moldau.Streams.Formats;

/// <summary>What the partition of a foreign key does with a subscription. The numbers are those of Kafka Streams.</summary>
internal enum SubscriptionAction : byte
{
    Remove,
    RemoveAndAnswer,
    AddAndAnswer,

    /// <summary>Kafka Streams does not answer if the foreign row is missing; see <see cref="SubscriptionAnswer.OnlyIfJoined"/>.</summary>
    AddAndAnswerIfFound,
}

/// <summary>Tells the partition of a foreign key that a row refers to it, or no longer does (KIP-213).</summary>
/// <param name="Action">What to do.</param>
/// <param name="Hash">The hash of the row, by which an outdated answer is recognized; null if the row was deleted.</param>
/// <param name="Key">The key of the row.</param>
/// <param name="Partition">The partition of the row; null in version 0.</param>
internal readonly record struct Subscription(SubscriptionAction Action, UInt128? Hash, ReadOnlyMemory<byte> Key, int? Partition)
{
    public const byte NoHash = 0x80;

    public static Subscription Read(ReadOnlyMemory<byte> data)
    {
        ReadOnlySpan<byte> bytes = data.Span;
        int version = bytes[0] & ~NoHash;
        if (version > 1 || bytes[1] > (byte)SubscriptionAction.AddAndAnswerIfFound)
            throw new FormatException($"a subscription has the unknown version {version} or action {bytes[1]}");
        UInt128? hash = (bytes[0] & NoHash) == 0 ? BinaryPrimitives.ReadUInt128BigEndian(bytes[2..]) : null;
        ReadOnlyMemory<byte> rest = data[(hash is null ? 2 : 18)..];
        return version == 0
            ? new((SubscriptionAction)bytes[1], hash, rest, null)
            : new((SubscriptionAction)bytes[1], hash, rest[..^4], BinaryPrimitives.ReadInt32BigEndian(bytes[^4..]));
    }

    public static ByteWriter WriteHash(ByteWriter target, UInt128? hash) =>
        hash is { } value ? target.Int64((long)(ulong)(value >> 64)).Int64((long)(ulong)value) : target;

    public ByteWriter WriteTo(ByteWriter target) =>
        WriteHash(target.Byte((byte)(Hash is null ? NoHash | 1 : 1)).Byte((byte)Action), Hash).Bytes(Key.Span).Int32(Partition!.Value);
}

/// <summary>Brings a foreign row to a row that refers to it.</summary>
/// <param name="Hash">The hash from the subscription.</param>
/// <param name="Row">The foreign row; null if there is none.</param>
/// <param name="OnlyIfJoined">
/// Whether the answer only removes a result that still exists. Kafka Streams sends nothing in its place, and keeps that result for ever if the
/// answer that should have removed it was outdated when it arrived.
/// </param>
internal readonly record struct SubscriptionAnswer(UInt128? Hash, ReadOnlyMemory<byte>? Row, bool OnlyIfJoined = false)
{
    // Kafka Streams has the version, always 0, in these bits. It cannot tell an empty row from a missing one.
    private const byte OnlyIfJoinedFlag = 0x40;
    private const byte EmptyRowFlag = 0x20;

    public static SubscriptionAnswer Read(ReadOnlyMemory<byte> data)
    {
        byte flags = data.Span[0];
        if ((flags & (EmptyRowFlag - 1)) != 0)
            throw new FormatException($"the answer to a subscription has the unknown version {flags}");
        UInt128? hash = (flags & Subscription.NoHash) == 0 ? BinaryPrimitives.ReadUInt128BigEndian(data.Span[1..]) : null;
        ReadOnlyMemory<byte>? row = data[(hash is null ? 1 : 17)..];
        bool isMissing = row.Value.IsEmpty && (flags & EmptyRowFlag) == 0;
        return new(hash, isMissing ? default(ReadOnlyMemory<byte>?) : row, (flags & OnlyIfJoinedFlag) != 0);
    }

    public ByteWriter WriteTo(ByteWriter target)
    {
        int flags = (Hash is null ? Subscription.NoHash : 0) | (OnlyIfJoined ? OnlyIfJoinedFlag : 0);
        target.Byte((byte)(flags | (Row is { IsEmpty: true } ? EmptyRowFlag : 0)));
        return Subscription.WriteHash(target, Hash).Bytes(Row.GetValueOrDefault().Span);
    }
}
