using System.Reflection;
using Moldau.Broker.Backups.Points;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Peers;
using Moldau.Broker.Recovery.Refills;
using Moldau.Insight;
using Moldau.Metadata.Demoting;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Requests;

/// <summary>Compares each private field with its released bytes. A path leads through the first element of each array.</summary>
public sealed class PrivateFieldTests
{
    private static readonly Uuid Id = new(0x0102030405060708, 0x090A0B0C0D0E0F10);
    private static readonly RecentDelay[] Delays = [new(null, 1, 2, 3), new(Id, 4, 5, 6)];
    private static readonly DirectoryStall[] Stalls = [new(Id, 100, 500)];
    private static readonly PointOrder Order = new(-2, PointStep.Release);
    private static readonly PointAnswer Step = new(PointOutcome.Pending) { Shards = [(1, 200), (49, 0)] };

    private static readonly RefillReport Refills = new(
        [new(0, (sbyte)RefillState.Done, null), new(70, (sbyte)RefillState.Running, "slow")],
        [new("a", 1, 2, 3, 400, 1L << 41)],
        HasTopic: true
    );

    private static readonly RestorePlan Plan = new("cluster", "chosen", "result", 1L << 41)
    {
        PointMs = 5,
        TopicId = Id,
        Notes = ["note"],
        Shortfalls =
        [
            new((ShortfallKind)1, "a", "gone")
            {
                TopicId = Id,
                Partition = 2,
                From = 3,
                To = 400,
                IsAccepted = true,
            },
            new(default, "b", "open"),
        ],
    };

    private static readonly Dictionary<string, string> Golden = File.ReadLines(
            Path.Join(RepositoryFolder.Root, "tests", "server", "Moldau.Broker.Tests", "Requests", "PrivateFieldBytes.txt")
        )
        .Where(static line => !line.StartsWith('#'))
        .Select(static line => line.Split(' '))
        .ToDictionary(static words => words[0], static words => words[1]);

    // By the end of the path. Any other field is true.
    private static readonly Dictionary<string, object> Values = new()
    {
        [".LastChecksum"] = 0xF1020304,
        [".InSyncSince"] = 7,
        [".StartEpoch"] = 0,
        [".LastEpoch"] = -1,
        [".ShareGroup"] = "g",
        [".WaitingRecords"] = 7,
        [".FinishedRecords"] = 9,
        [".Cause"] = "why",
        [".Audit"] = new AuditedOperation(4, "PUT /čaj"),
        [".Sender"] = new NodeIntroduction(3, Id).Sender,
        [".IsAllowed"] = false,
        [".Id"] = new byte[] { 1, 2 },
        [".LastChange"] = 1L << 40,
        [".ShorterReplicas"] = new ShorterReplica[] { new("a", 0, 1), new("b", 7, 2) },
        [".Warning"] = new string('ž', 100),
        ["Request.Insight"] = InsightTag.Ask(InsightParts.Settings | InsightParts.Peers).Insight!,
        [".IntegrityOrder"] = "{}"u8.ToArray(),
        ["Request.RestorePoint"] = PointTag.Ask(Order).RestorePoint!,
        ["Request.Refill"] = Id,
        ["Request.RestorePlan"] = PlanTag.Ask("orders", "latest").RestorePlan!,
        [".Service"] = "mirrors",
        [".ServiceMessage"] = "{}"u8.ToArray(),
        ["Response.Insight"] = "{}"u8.ToArray(),
        ["Response.RestorePoint"] = Answered(static response => PointTag.Answer(response, Step)).RestorePoint!,
        ["Response.Refill"] = Answered(static response => RefillTag.Answer(response, Refills)).Refill!,
        ["Response.RestorePlan"] = Answered(static response => PlanTag.Answer(response, Plan)).RestorePlan!,
        [".Delays"] = RecentDelay.ToSamples(Delays),
        [".Stalls"] = DirectoryStall.ToSamples(Stalls),
        [".Leaders"] = new KnownLeader[] { new(Id, 1, 2, 3) },
        [".Successors"] = new KnownLeader[] { new(Id, 1, 2, 3) },
        [".IsReadyToHandOver"] = false,
        [".Origin"] = new EpochOrigin(-1, 9),
        [".EndOffset"] = 77L,
    };

    public static TheoryData<string> Paths => [.. Golden.Keys];

    [Theory]
    [MemberData(nameof(Paths))]
    public void A_field_is_written_and_read_as_released(string path)
    {
        object value = Values.SingleOrDefault(each => path.EndsWith(each.Key, StringComparison.Ordinal)).Value ?? true;
        IMessage message = MessageCatalog.Create(path.Split('.')[0])!;
        (object owner, PropertyInfo field) = Find(message, path);
        field.SetValue(owner, value);
        using var writer = new WireWriter();
        message.Write(writer, message.Schema.Versions.Highest);
        Assert.Equal(Golden[path], Convert.ToHexStringLower(writer.ToArray()));
        Assert.Equivalent(value, field.GetValue(Find(Read<IMessage>(path), path).Owner), strict: true);
    }

    [Fact]
    public void Released_bytes_give_the_values_that_were_sent()
    {
        Assert.Equal(Delays, RecentDelay.Of(Read<BrokerHeartbeatRequest>("BrokerHeartbeatRequest.Delays")).ToArray());
        Assert.Equal(Stalls, DirectoryStall.Of(Read<BrokerHeartbeatRequest>("BrokerHeartbeatRequest.Stalls")).ToArray());
        Assert.Equal(Order, PointTag.OrderOf(Read<DescribeClusterRequest>("DescribeClusterRequest.RestorePoint")));
        PointAnswer step = PointTag.AnswerOf(Read<DescribeClusterResponse>("DescribeClusterResponse.RestorePoint"));
        Assert.Equal(Step.Outcome, step.Outcome);
        Assert.Equal(Step.Shards.ToArray(), step.Shards.ToArray());
        Assert.Equivalent(Refills, Read<DescribeClusterResponse>("DescribeClusterResponse.Refill").Refill, strict: true);
        Assert.Equivalent(Plan, PlanTag.PlanOf(Read<DescribeClusterResponse>("DescribeClusterResponse.RestorePlan")), strict: true);
    }

    [Fact]
    public void A_malformed_plan_does_not_pass_for_a_broker_without_plans() =>
        Assert.Throws<WireFormatException>(static () =>
            PlanTag.PlanOf(new() { UnknownTags = [new(DescribeClusterResponse.RestorePlanTag, [9])] })
        );

    [Fact]
    public void Each_field_has_its_bytes() =>
        Assert.Empty(
            (
                from type in typeof(IMessage).Assembly.GetExportedTypes()
                from tag in type.GetFields()
                where tag.IsLiteral && tag.Name.EndsWith("Tag", StringComparison.Ordinal)
                select type.GetProperty(tag.Name[..^"Tag".Length])
            ).Except(Golden.Keys.Select(static path => Find(Read<IMessage>(path), path).Field))
        );

    private static DescribeClusterResponse Answered(Action<DescribeClusterResponse> answer)
    {
        var response = new DescribeClusterResponse();
        answer(response);
        return response;
    }

    private static T Read<T>(string path)
    {
        IMessage message = MessageCatalog.Create(path.Split('.')[0])!;
        var reader = new WireReader(Convert.FromHexString(Golden[path]));
        message.Read(ref reader, message.Schema.Versions.Highest);
        return (T)message;
    }

    // Adds an element to each empty array on the way.
    private static (object Owner, PropertyInfo Field) Find(object owner, string path)
    {
        string[] names = path.Split('.');
        foreach (string name in names[1..^1])
        {
            var array = (IReadOnlyList<object>)owner.GetType().GetProperty(name)!.GetValue(owner)!;
            if (array.Count == 0)
                array.GetType().GetMethod("Add")!.Invoke(array, [Activator.CreateInstance(array.GetType().GenericTypeArguments[0])]);
            owner = array[0];
        }

        return (owner, owner.GetType().GetProperty(names[^1])!);
    }
}
