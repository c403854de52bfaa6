using System.Collections;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Moldau.Client.Groups;
using Moldau.Protocol;

namespace Moldau.Client.Tests;

/// <summary>Runs the assignors on many generated groups, and on a group with many topics.</summary>
public sealed class AssignorInputTests
{
    /// <summary>
    /// Leaders with different client versions must compute the same assignment, or every change of the leader would move partitions. The
    /// hashes cover 3,000 groups with overlapping subscriptions, static members, duplicate and outdated owners, and topics without
    /// subscribers.
    /// </summary>
    [Theory]
    [InlineData("range", "8535a8472c916093")]
    [InlineData("roundrobin", "c0692efaa098c7ad")]
    [InlineData("cooperative-sticky", "9f50a11b268077be")]
    public void Assignments_do_not_change_between_versions(string name, string expected)
    {
        IPartitionAssignor assignor = Assignor(name);
        var random = new Random(11);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        for (int group = 0; group < 3000; group++)
        {
            Dictionary<string, int> partitions = Enumerable
                .Range(0, random.Next(0, 8))
                .ToDictionary(static topic => $"t{topic}", _ => random.Next(0, 9));
            List<GroupMember> members = [.. Enumerable.Range(0, random.Next(1, 9)).Select(id => NewMember(random, id))];
            foreach ((string member, List<TopicPartition> share) in assignor.Assign(partitions, members))
            {
                hash.AppendData(
                    Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{group}/{member}: {string.Join(' ', share)}\n"))
                );
            }
        }

        Assert.Equal(expected, Convert.ToHexStringLower(hash.GetHashAndReset().AsSpan(0, 8)));
    }

    [Theory, InlineData("range"), InlineData("roundrobin"), InlineData("cooperative-sticky")]
    public void Subscriptions_are_read_a_few_times_however_many_topics_there_are(string name)
    {
        const int topics = 500,
            members = 20;
        string[] names = [.. Enumerable.Range(0, topics).Select(static topic => $"t{topic:000}")];
        List<CountedList> subscriptions = [.. Enumerable.Range(0, members).Select(_ => new CountedList(names))];
        List<GroupMember> group =
        [
            .. subscriptions.Select(static (list, id) => new GroupMember($"m{id:00}", null, list, [new($"t{id:000}", 0)], 1)),
        ];
        IReadOnlyDictionary<string, List<TopicPartition>> shares = Assignor(name)
            .Assign(names.ToDictionary(static topic => topic, static _ => 2), group);
        Assert.Equal(topics * 2, shares.Values.Sum(static share => share.Count));
        Assert.All(subscriptions, static list => Assert.InRange(list.Reads, topics, topics * 3));
    }

    private static IPartitionAssignor Assignor(string name) =>
        new IPartitionAssignor[] { new RangeAssignor(), new RoundRobinAssignor(), new CooperativeStickyAssignor() }.Single(each =>
            each.Name == name
        );

    private static GroupMember NewMember(Random random, int id)
    {
        List<string> topics = [.. Enumerable.Range(0, random.Next(0, 9)).Select(_ => $"t{random.Next(8)}")];
        List<TopicPartition> owned =
        [
            .. Enumerable.Range(0, random.Next(0, 12)).Select(_ => new TopicPartition($"t{random.Next(8)}", random.Next(9))).Distinct(),
        ];
        return new GroupMember(
            $"m{random.Next(1000)}-{id}",
            random.Next(3) == 0 ? $"i{random.Next(1000)}-{id}" : null,
            topics,
            owned,
            random.Next(-1, 4)
        );
    }

    /// <summary>Counts how many items are read.</summary>
    private sealed class CountedList(string[] items) : IReadOnlyList<string>
    {
        public int Reads { get; private set; }

        public int Count => items.Length;

        public string this[int index]
        {
            get
            {
                Reads++;
                return items[index];
            }
        }

        public IEnumerator<string> GetEnumerator()
        {
            for (int i = 0; i < items.Length; i++)
                yield return this[i];
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
