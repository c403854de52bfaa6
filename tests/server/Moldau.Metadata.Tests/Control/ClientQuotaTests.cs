using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security.Quotas;

namespace Moldau.Metadata.Tests.Control;

public sealed class ClientQuotaTests
{
    private readonly TestCluster cluster = new();

    private static AlterClientQuotasRequest.EntryData Entry(
        (string Type, string? Name)[] entity,
        params (string Key, double? Value)[] ops
    ) =>
        new()
        {
            Entity =
            [
                .. entity.Select(static part => new AlterClientQuotasRequest.EntityData { EntityType = part.Type, EntityName = part.Name }),
            ],
            Ops =
            [
                .. ops.Select(static op => new AlterClientQuotasRequest.OpData
                {
                    Key = op.Key,
                    Value = op.Value ?? 0,
                    Remove = op.Value is null,
                }),
            ],
        };

    private string[] Alter(bool validateOnly, params AlterClientQuotasRequest.EntryData[] entries) =>
        [
            .. cluster
                .Run(
                    cluster.Controller.AlterClientQuotas(
                        new AlterClientQuotasRequest { Entries = [.. entries], ValidateOnly = validateOnly }
                    )
                )
                .Entries.Select(static entry => $"{(ErrorCode)entry.ErrorCode} {entry.ErrorMessage}".TrimEnd()),
        ];

    private string Alter((string Type, string? Name)[] entity, params (string Key, double? Value)[] ops) =>
        Assert.Single(Alter(false, Entry(entity, ops)));

    [Fact]
    public void Quotas_are_set_changed_and_removed()
    {
        (string, string?)[] alice = [("user", "alice"), ("client-id", null)];
        Assert.Equal("None", Alter(alice, ("producer_byte_rate", 1000), ("request_percentage", 12.5)));
        Assert.Equal(
            [
                "ClientQuota v0 {\"entity\":[{\"entityType\":\"client-id\",\"entityName\":null},{\"entityType\":\"user\",\"entityName\":\"alice\"}],\"key\":\"producer_byte_rate\",\"value\":1000,\"remove\":false}",
                "ClientQuota v0 {\"entity\":[{\"entityType\":\"client-id\",\"entityName\":null},{\"entityType\":\"user\",\"entityName\":\"alice\"}],\"key\":\"request_percentage\",\"value\":12.5,\"remove\":false}",
            ],
            cluster.Lines()
        );
        cluster.Log.Clear();
        Assert.Equal("None", Alter(alice, ("producer_byte_rate", 1000), ("consumer_byte_rate", null)));
        Assert.Empty(cluster.Log);
        Assert.Equal("None", Alter(alice, ("producer_byte_rate", null), ("request_percentage", null)));
        Assert.Empty(cluster.Image.ClientQuotas.Entities);
    }

    [Fact]
    public void Validation_only_changes_nothing()
    {
        Assert.Equal(["None"], Alter(true, Entry([("user", "alice")], ("producer_byte_rate", 1000))));
        Assert.Empty(cluster.Log);
    }

    [Theory]
    [InlineData("user", "", "producer_byte_rate", 1, "Empty user not supported")]
    [InlineData("group", "g", "producer_byte_rate", 1, "Unhandled client quota entity type: group")]
    [InlineData("user", "a", "bytes", 1, "Invalid configuration key bytes")]
    [InlineData("user", "a", "connection_creation_rate", 1, "Invalid configuration key connection_creation_rate")]
    [InlineData("ip", "10.0.0.1", "producer_byte_rate", 1, "Invalid configuration key producer_byte_rate")]
    [InlineData("user", "a", "producer_byte_rate", 0, "Quota producer_byte_rate must be greater than 0")]
    [InlineData("user", "a", "producer_byte_rate", double.NaN, "Quota producer_byte_rate must be greater than 0")]
    [InlineData("user", "a", "producer_byte_rate", 1.5, "producer_byte_rate cannot be a fractional value.")]
    [InlineData("user", "a", "producer_byte_rate", 1e19, "Proposed value for producer_byte_rate is too large for a LONG.")]
    [InlineData("ip", "10.0.0.1", "connection_creation_rate", 3e9, "Proposed value for connection_creation_rate is too large for an INT.")]
    public void Refuses_invalid_quotas(string type, string name, string key, double value, string reason)
    {
        Assert.Equal($"InvalidRequest {reason}", Alter([(type, name)], (key, value)));
        Assert.Empty(cluster.Log);
    }

    [Fact]
    public void Quotas_need_an_entity_and_cannot_combine_addresses_with_users()
    {
        Assert.StartsWith(
            "InvalidRequest Invalid quota entity combination",
            Alter([("ip", "10.0.0.1"), ("user", "a")], ("producer_byte_rate", 1)),
            StringComparison.Ordinal
        );
        Assert.Equal("InvalidRequest Invalid empty client quota entity", Alter([], ("producer_byte_rate", 1)));
    }

    [Fact]
    public void An_entity_that_occurs_twice_is_an_error()
    {
        string error = Assert.Single(
            Alter(false, Entry([("user", "a")], ("producer_byte_rate", 1)), Entry([("user", "a")], ("producer_byte_rate", 2)))
        );
        Assert.Equal("InvalidRequest Ignoring duplicate entity ClientQuotaEntity(entries={user=a})", error);
        Assert.Equal(1, cluster.Image.ClientQuotas.Of(new ClientQuotaEntity([new("user", "a")]))["producer_byte_rate"]);
    }

    [Theory]
    [InlineData("", false, "user=a|client-id=c,user=a|client-id=c|user=null|ip=1.1.1.1")]
    [InlineData("", true, "")]
    [InlineData("user=a", false, "user=a|client-id=c,user=a")]
    [InlineData("user=a", true, "user=a")]
    [InlineData("user:default", true, "user=null")]
    [InlineData("user:any", true, "user=a|user=null")]
    [InlineData("user:any", false, "user=a|user=null|client-id=c,user=a")]
    [InlineData("user:any,client-id=c", true, "client-id=c,user=a")]
    [InlineData("ip:any", false, "ip=1.1.1.1")]
    public void Filters_select_entities(string filter, bool isStrict, string selected)
    {
        foreach (
            (string, string?)[] entity in ((string, string?)[][])
                [
                    [("user", "a")],
                    [("user", null)],
                    [("client-id", "c")],
                    [("user", "a"), ("client-id", "c")],
                ]
        )
            Alter(entity, ("producer_byte_rate", 1));
        Alter([("ip", "1.1.1.1")], ("connection_creation_rate", 1));
        var request = new DescribeClientQuotasRequest { Strict = isStrict };
        foreach (string part in filter.Split(',', StringSplitOptions.RemoveEmptyEntries))
            request.Components.Add(Component(part));
        Assert.Equal(ApiError.None, ClientQuotaFilter.TryRead(request, out ClientQuotaFilter read));
        IEnumerable<string> found = read.Select(cluster.Image.ClientQuotas)
            .Select(static pair => string.Join(',', pair.Key.Parts.Select(static part => $"{part.Key}={part.Value ?? "null"}")));
        Assert.Equal(selected.Split('|', StringSplitOptions.RemoveEmptyEntries).Order(), found.Order());
    }

    [Theory]
    [InlineData("", 0, "x", ErrorCode.InvalidRequest)]
    [InlineData("group", 0, "x", ErrorCode.UnsupportedVersion)]
    [InlineData("user", 0, null, ErrorCode.InvalidRequest)]
    [InlineData("user", 1, "x", ErrorCode.InvalidRequest)]
    [InlineData("user", 2, "x", ErrorCode.InvalidRequest)]
    [InlineData("user", 3, null, ErrorCode.InvalidRequest)]
    public void Refuses_invalid_filters(string type, sbyte match, string? name, ErrorCode error)
    {
        var request = new DescribeClientQuotasRequest
        {
            Components =
            [
                new()
                {
                    EntityType = type,
                    MatchType = match,
                    Match = name,
                },
            ],
        };
        Assert.Equal(error, ClientQuotaFilter.TryRead(request, out _).Code);
    }

    [Fact]
    public void Topics_beyond_the_quota_for_partitions_are_refused()
    {
        cluster.With(1);
        cluster.Create("old", 3);
        var quota = new Allowance(4);
        var create = new CreateTopicsRequest
        {
            Topics =
            [
                new()
                {
                    Name = "a",
                    NumPartitions = 3,
                    ReplicationFactor = 1,
                },
                new()
                {
                    Name = "b",
                    NumPartitions = 3,
                    ReplicationFactor = 1,
                },
            ],
        };
        Assert.Equal(
            [ErrorCode.None, ErrorCode.ThrottlingQuotaExceeded],
            cluster
                .Run(cluster.Controller.CreateTopics(cluster.Context() with { Quota = quota }, create))
                .Topics.Select(static one => (ErrorCode)one.ErrorCode)
        );
        var more = new CreatePartitionsRequest
        {
            Topics =
            [
                new()
                {
                    Name = "a",
                    Count = 5,
                    Assignments = null,
                },
            ],
        };
        Assert.Equal(
            (short)ErrorCode.ThrottlingQuotaExceeded,
            Assert
                .Single(cluster.Run(cluster.Controller.CreatePartitions(cluster.Context() with { Quota = quota }, more)).Results)
                .ErrorCode
        );
        var delete = new DeleteTopicsRequest { Topics = [new() { Name = "old" }] };
        Assert.Equal(
            (short)ErrorCode.ThrottlingQuotaExceeded,
            Assert
                .Single(cluster.Run(cluster.Controller.DeleteTopics(cluster.Context(6) with { Quota = quota }, delete)).Responses)
                .ErrorCode
        );
        Assert.Equal(["a", "old"], cluster.Image.Topics.All.Select(static topic => topic.Name).Order());
    }

    private static DescribeClientQuotasRequest.ComponentData Component(string text) =>
        text.Split('=', ':') switch
        {
            [var type, "default"] => new()
            {
                EntityType = type,
                MatchType = 1,
                Match = null,
            },
            [var type, "any"] => new()
            {
                EntityType = type,
                MatchType = 2,
                Match = null,
            },
            [var type, var name] => new()
            {
                EntityType = type,
                MatchType = 0,
                Match = name,
            },
            _ => throw new ArgumentException(text),
        };

    private sealed class Allowance(int partitions) : IMutationQuota
    {
        private int left = partitions;

        public bool TryTake(int partitions)
        {
            if (partitions > left)
                return false;
            left -= partitions;
            return true;
        }
    }
}
