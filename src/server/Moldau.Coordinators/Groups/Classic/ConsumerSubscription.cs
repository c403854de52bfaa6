using System.Buffers.Binary;
using System.Text;

namespace Moldau.Coordinators.Groups.Classic;

/// <summary>
/// Reads the topics that consumers subscribe to, so that the offsets of these topics do not expire and cannot be deleted.
/// </summary>
internal static class ConsumerSubscription
{
    /// <summary>The protocol type of consumers.</summary>
    public const string ProtocolType = "consumer";

    /// <summary>
    /// Returns the topics of all members, or null if the group has another protocol type or a subscription cannot be parsed.
    /// </summary>
    public static HashSet<string>? TopicsOf(ClassicGroup group)
    {
        if (!group.UsesConsumerProtocol)
            return null;
        var topics = new HashSet<string>(StringComparer.Ordinal);
        if (group.Members.Count == 0)
            return topics;
        if (group.ProtocolName is not { } protocol)
            return null;
        foreach (ClassicMember member in group.Members)
        {
            if (!TryReadTopics(member.Metadata(protocol), topics))
                return null;
        }

        return topics;
    }

    /// <summary>
    /// Reads the topic names of a subscription. Every version begins with them: an int16 version, then an array of strings.
    /// </summary>
    internal static bool TryReadTopics(ReadOnlySpan<byte> subscription, HashSet<string> topics)
    {
        const int header = sizeof(short) + sizeof(int);
        if (subscription.Length < header || BinaryPrimitives.ReadInt16BigEndian(subscription) < 0)
            return false;
        int count = BinaryPrimitives.ReadInt32BigEndian(subscription[sizeof(short)..]);
        ReadOnlySpan<byte> rest = subscription[header..];
        if (count < 0 || count > rest.Length / sizeof(short))
            return false;
        for (int i = 0; i < count; i++)
        {
            if (rest.Length < sizeof(short))
                return false;
            int length = BinaryPrimitives.ReadInt16BigEndian(rest);
            rest = rest[sizeof(short)..];
            if (length < 0 || length > rest.Length)
                return false;
            topics.Add(Encoding.UTF8.GetString(rest[..length]));
            rest = rest[length..];
        }

        return true;
    }
}
