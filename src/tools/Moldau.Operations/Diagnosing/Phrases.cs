using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing;

/// <summary>Builds the parts of sentences that several rules need.</summary>
internal static class Phrases
{
    // A longer list would hide the rest of the message.
    private const int NamesMax = 5;

    /// <summary>Returns the first names, and the number of the others.</summary>
    public static string List(IEnumerable<string> names, int namesMax = NamesMax)
    {
        string[] all = [.. names];
        return string.Join(", ", all.Take(namesMax)) + (all.Length > namesMax ? $" and {all.Length - namesMax} more" : "");
    }

    /// <summary>Returns the names of partitions, sorted, those of internal topics last.</summary>
    public static string Partitions(IEnumerable<TopicPartition> partitions) =>
        List(
            partitions
                .OrderBy(static each => TopicOrder.IsInternal(each.Topic))
                .ThenBy(static each => each.Topic, StringComparer.Ordinal)
                .ThenBy(static each => each.Partition)
                .Select(static each => $"{each}")
        );

    /// <summary>Returns the topics of partitions with their numbers, internal ones last: <c>orders (3 partitions), users-0</c>.</summary>
    public static string Topics(IEnumerable<TopicPartition> partitions) =>
        List(
            partitions
                .GroupBy(static each => each.Topic)
                .OrderBy(static topic => TopicOrder.IsInternal(topic.Key))
                .ThenBy(static topic => topic.Key, StringComparer.Ordinal)
                .Select(static topic => topic.Count() == 1 ? $"{topic.First()}" : $"{topic.Key} ({topic.Count()} partitions)")
        );

    /// <summary>Returns <c>checkout (user alice, 10.0.3.17)</c>.</summary>
    public static string Client(ClientIdentity client) =>
        $"{(client.ClientId.Length > 0 ? client.ClientId : "without an id")} (user {client.User}, {client.Address})";

    /// <summary>Returns the client that an event names, as <see cref="Client(ClientIdentity)"/> does.</summary>
    public static string Client(ClusterEvent deed) =>
        Client(
            new ClientIdentity(
                deed.Text(EventField.User) ?? "",
                deed.Text(EventField.Client) ?? "",
                deed.Text(EventField.Address) ?? "",
                "",
                ""
            )
        );

    /// <summary>Returns <c>reader-1 (10.0.3.17)</c>.</summary>
    public static string Member(MemberDescription member) => $"{member.InstanceId ?? member.ClientId} ({member.Host.TrimStart('/')})";

    /// <summary>Returns a rate, with a fraction only if it is small.</summary>
    public static string Rate(double perSecond) =>
        perSecond < 10 ? perSecond.ToString("0.#", CultureInfo.InvariantCulture) : Numbers.Rounded(perSecond);

    /// <summary>Returns a share from 0 to 1 in percent.</summary>
    public static string Percent(double share) => $"{Numbers.Rounded(share * 100)} %";

    /// <summary>Returns milliseconds as people say them.</summary>
    public static string Time(long ms) => Numbers.Duration(Math.Max(0, ms) / 1000);
}
