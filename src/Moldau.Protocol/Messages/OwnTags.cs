using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Moldau.Protocol.Messages;

/// <summary>Represents a tagged field that only Moldau knows.</summary>
/// <param name="Number">The tag.</param>
public readonly record struct OwnField(int Number)
{
    /// <summary>Returns the field with its data.</summary>
    public UnknownTag With(byte[] data) => new(Number, data);

    /// <summary>Returns the field with a number as its data.</summary>
    public UnknownTag WithInt32(int value)
    {
        byte[] data = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(data, value);
        return With(data);
    }

    /// <inheritdoc cref="WithInt32"/>
    public UnknownTag WithInt64(long value)
    {
        byte[] data = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(data, value);
        return With(data);
    }

    /// <inheritdoc cref="Int32In"/>
    public long? Int64In(List<UnknownTag>? tags) =>
        In(tags) is { Length: sizeof(long) } data ? BinaryPrimitives.ReadInt64BigEndian(data) : null;

    /// <summary>Returns the number in the field among those of a message; null if it is absent or has another size.</summary>
    public int? Int32In(List<UnknownTag>? tags) =>
        In(tags) is { Length: sizeof(int) } data ? BinaryPrimitives.ReadInt32BigEndian(data) : null;

    /// <summary>Returns the data of the field among those of a message; null if it is absent.</summary>
    public byte[]? In(List<UnknownTag>? tags)
    {
        foreach (UnknownTag tag in CollectionsMarshal.AsSpan(tags))
        {
            if (tag.Tag == Number)
                return tag.Data;
        }

        return null;
    }
}

/// <summary>
/// Lists every tagged field that Moldau adds to Kafka's messages and records, by the message that carries it. Apache Kafka and releases
/// that do not know a field ignore it. A released number keeps its meaning within its message.
/// </summary>
/// <remarks>The numbers begin at 0x4D4F, which is "MO" in ASCII. Kafka numbers its own from 0, and other vendors from 10,000.</remarks>
public static class OwnTags
{
    /// <summary>The fields of DescribeCluster.</summary>
    public static class DescribeCluster
    {
        /// <summary>A question in the request, and the node's report in the response (docs/adr/0020).</summary>
        public static readonly OwnField Insight = new(0x4D4F);

        /// <summary>An order to scrub or to accept a gap, beside a question.</summary>
        public static readonly OwnField IntegrityOrder = new(0x4D50);

        /// <summary>A step of a restore point, and its outcome (docs/adr/0037).</summary>
        public static readonly OwnField RestorePoint = new(0x4D51);

        /// <summary>A question about the refills of a topic from the backup, and their state.</summary>
        public static readonly OwnField Refill = new(0x4D52);

        /// <summary>A question about the restore of a topic, and its plan (docs/adr/0051).</summary>
        public static readonly OwnField RestorePlan = new(0x4D56);

        /// <summary>The name of the built-in service that a request is for, in UTF-8 (docs/adr/0054).</summary>
        public static readonly OwnField Service = new(0x4D57);

        /// <summary>The request to that service, and its answer.</summary>
        public static readonly OwnField ServiceMessage = new(0x4D58);
    }

    /// <summary>The fields of Metadata.</summary>
    public static class Metadata
    {
        /// <summary>
        /// An operation, and in UTF-8 the request to a service that needs it on the topics.
        /// The broker decides for its audit log (docs/adr/0015).
        /// </summary>
        public static readonly OwnField Audit = new(0x4D60);
    }

    /// <summary>The fields of Fetch.</summary>
    public static class Fetch
    {
        /// <summary>For the metadata log, the CRC of the batch before the fetch offset (int32, docs/adr/0042).</summary>
        public static readonly OwnField LastChecksum = new(0x4D4F);

        /// <summary>With each partition in the response to replica id -3: 1 if the log may be of another history, or 0 (int32, docs/adr/0042).</summary>
        public static readonly OwnField IsUncompared = new(0x4D50);

        /// <summary>Beside it, from a leader: the leader epoch since which it has been in the ISR without a restart (int32, docs/adr/0042).</summary>
        public static readonly OwnField InSyncSince = new(0x4D51);

        /// <summary>Beside it, if a leader has set the log start: the leader epoch of the record before it (int32, docs/adr/0039).</summary>
        public static readonly OwnField StartEpoch = new(0x4D52);
    }

    /// <summary>The fields of ListOffsets.</summary>
    public static class ListOffsets
    {
        /// <summary>Without data in the request; beside each latest offset in the response, the epoch of the record before it (int32).</summary>
        public static readonly OwnField LastEpoch = new(0x4D4F);
    }

    /// <summary>The fields of ElectLeaders.</summary>
    public static class ElectLeaders
    {
        /// <summary>The replicas that an unclean election takes last because another is longer, see <see cref="ElectionHint"/>.</summary>
        public static readonly OwnField Shorter = new(0x4D4F);
    }

    /// <summary>The fields of OffsetFetch and DescribeShareGroupOffsets.</summary>
    public static class OffsetFetch
    {
        /// <summary>Without data. A request asks whether topics are left out for lack of an ACL; a response says that they are.</summary>
        public static readonly OwnField HiddenTopics = new(0x4D60);
    }

    /// <summary>The fields of OffsetCommit.</summary>
    public static class OffsetCommit
    {
        /// <summary>Without data. The offsets come from a mirror, and are refused for topics to which clients can write (docs/adr/0054).</summary>
        public static readonly OwnField IsMirrored = new(0x4D4F);
    }

    /// <summary>The fields of ApiVersions.</summary>
    public static class ApiVersions
    {
        /// <summary>The claim that a connection comes from a node (docs/adr/0029).</summary>
        public static readonly OwnField NodeClaim = new(0x4D4F);
    }

    /// <summary>The fields of Envelope.</summary>
    public static class Envelope
    {
        /// <summary>Present, without data, if the forwarded request comes from a verified node.</summary>
        public static readonly OwnField FromNode = new(0x4D4F);
    }

    /// <summary>The fields of DescribeUserScramCredentials and DescribeAcls.</summary>
    public static class CredentialsAndAcls
    {
        /// <summary>Without data in the request; in the response the id of each credential or ACL (docs/adr/0053).</summary>
        public static readonly OwnField Id = new(0x4D61);
    }

    /// <summary>The fields of DescribeConfigs.</summary>
    public static class DescribeConfigs
    {
        /// <summary>
        /// Without data in the request. In each result, a metadata offset (int64) that is at least that of the last change of the
        /// requested keys, and that stays while they and the broker's run do (docs/adr/0053).
        /// </summary>
        public static readonly OwnField LastChange = new(0x4D4F);
    }

    /// <summary>The fields of BrokerHeartbeat.</summary>
    public static class BrokerHeartbeat
    {
        /// <summary>The pauses and flush times that the broker has measured (docs/adr/0036).</summary>
        public static readonly OwnField Delays = new(0x4D51);

        /// <summary>Without data. The sender is a later run of the broker, which has not registered yet (docs/adr/0011).</summary>
        public static readonly OwnField IsStarting = new(0x4D52);

        /// <summary>The log directories whose flushes make no progress (docs/adr/0036).</summary>
        public static readonly OwnField Stalls = new(0x4D53);

        /// <summary>The partitions that a stalled broker leads, and in the response those that have another leader (docs/adr/0036).</summary>
        public static readonly OwnField Leaders = new(0x4D54);

        /// <summary>
        /// From a broker that has served <c>acks=1</c>: 1 if it is ready to hand over, or 0 (int32). Without data in the response, which
        /// asks it to get ready (docs/adr/0056).
        /// </summary>
        public static readonly OwnField HandOver = new(0x4D55);
    }

    /// <summary>The fields of DescribeAcls.</summary>
    public static class DescribeAcls
    {
        /// <summary>
        /// Without data in the request, whose filter is then a question to the authorizer; 1 or 0 in the response (docs/adr/0050).
        /// </summary>
        public static readonly OwnField Decision = new(0x4D4F);
    }

    /// <summary>The fields of IncrementalAlterConfigs.</summary>
    public static class IncrementalAlterConfigs
    {
        /// <summary>Why an accepted value does not work yet, as UTF-8 in the result for its resource.</summary>
        public static readonly OwnField Warning = new(0x4D4F);
    }

    /// <summary>The fields of a share partition in its records, and in the response to ReadShareGroupStateSummary.</summary>
    public static class ShareState
    {
        /// <summary>Present, without data, if the leader of epoch 0 has written the offsets.</summary>
        public static readonly OwnField IsOfFirstEpoch = new(0x4D4F);

        /// <summary>
        /// The epoch before that of the leader (int32) and its end offset (int64). The leader sends them with each partition of
        /// ReadShareGroupState.
        /// </summary>
        public static readonly OwnField Origin = new(0x4D50);
    }

    /// <summary>The fields of the header of a metadata snapshot.</summary>
    public static class SnapshotHeader
    {
        /// <summary>The end offset of the snapshot.</summary>
        public static readonly OwnField EndOffset = new(0x4D4F);
    }
}
