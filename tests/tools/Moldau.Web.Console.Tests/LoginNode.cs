using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Web.Tests;

/// <summary>
/// Runs a node whose console asks for a login. <c>admin</c> may do everything and <c>eve</c> nothing. The cluster has one of everything that
/// eve must not see: each has a text that occurs nowhere else.
/// </summary>
public sealed class LoginNode : TemporaryNode, IAsyncLifetime
{
    public const string Password = "the password",
        Topic = "unseen-topic",
        Group = "unseen-group",
        User = "unseen-user",
        Subject = "unseen-subject",
        AclHost = "10.9.8.7",
        SchemaName = "UnseenRecord";

    /// <summary>What only those see who may read, by where it stands.</summary>
    public static readonly string[] Secrets = ["an unseen value", "an unseen key", "123456789", AclHost, "7,654,321", SchemaName];

    public string Url { get; private set; } = "";

    /// <summary>Gets a client that may do everything.</summary>
    public KafkaClient Client { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        int console = FreePorts.NextPair();
        await LaunchAsync(
            LoginListener.NodeWith(
                NodeFolder,
                console,
                "PLAIN",
                $"plain.PlainLoginModule required user_admin=\"{Password}\" user_eve=\"{Password}\"",
                ("moldau.audit.topic", "audit")
            )
        );
        Url = $"http://127.0.0.1:{console}/";
        Client = KafkaClient.Create(Node.Setup.Bootstrap);
        await FillAsync();
    }

    public override async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await base.DisposeAsync();
    }

    /// <summary>Returns everything that a form could change, as one text.</summary>
    public async Task<string> StateAsync()
    {
        AdminClient admin = Client.Admin;
        var partitions = (await admin.Topics.DescribeAsync([Topic]))[0]
            .Partitions.Select(static each => new TopicPartition(Topic, each.Number))
            .ToArray();
        return string.Join(
            '\n',
            [
                .. (await admin.Topics.ListAsync())
                    .Where(static topic => !topic.IsInternal && topic.Name != "audit")
                    .Select(static topic => topic.Name),
                .. (await admin.Partitions.ListOffsetsAsync(partitions, OffsetSpec.Latest)).Select(static each => $"{each}"),
                .. (await admin.Configs.DescribeAsync(new ConfigResource(ConfigResourceType.Topic, Topic)))
                    .Where(static each => each.Source == ConfigSource.DynamicTopic)
                    .Select(static each => $"{each.Name}={each.Value}"),
                .. (await admin.Groups.ListAsync()).Select(static group => group.Id),
                .. (await admin.Groups.OffsetsAsync(Group)).Select(static each => $"{each.Partition} {each.Offset}"),
                .. (await admin.ScramUsers.ListAsync()).Select(static user => $"{user}"),
                .. (await admin.Acls.DescribeAsync(new AclFilter())).Select(static entry => $"{entry}"),
                .. (await admin.Quotas.ListAsync()).Select(static quota => string.Join(',', quota.Values)),
            ]
        );
    }

    private async Task FillAsync()
    {
        AdminClient admin = Client.Admin;
        (await admin.Topics.CreateAsync([new NewTopic(Topic, 1)]))[0].ThrowIfFailed();
        // As a change, so that an event has the value too.
        await admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Topic, Topic),
            [new ConfigChange("retention.ms", ConfigOperation.Set, "123456789")]
        );
        (await admin.Topics.CreateAsync([new NewTopic("_schemas", 1)]))[0].ThrowIfFailed();
        await using (var producer = new Producer(Client))
        {
            await producer.ProduceAsync(new ProducerRecord(Topic, "an unseen key"u8.ToArray(), "an unseen value"u8.ToArray()));
            string schema = $$"""{\"type\":\"record\",\"name\":\"{{SchemaName}}\",\"fields\":[]}""",
                key = $$"""{"keytype":"SCHEMA","subject":"{{Subject}}","version":1,"magic":1}""",
                value = $$"""{"subject":"{{Subject}}","version":1,"id":1,"schema":"{{schema}}","deleted":false}""";
            await producer.ProduceAsync(new ProducerRecord("_schemas", Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value)));
        }

        await admin.Groups.AlterOffsetsAsync(Group, [new CommittedOffset(new TopicPartition(Topic, 0), 1)]);
        await admin.ScramUsers.SetAsync(User, Password);
        await admin.Acls.CreateAsync([new AclEntry(ResourceType.Topic, Topic, $"User:{User}", AclOperation.Write) { Host = AclHost }]);
        await admin.Quotas.AlterAsync(
            [new QuotaEntityPart(QuotaEntityType.User, User)],
            new Dictionary<string, double?> { ["producer_byte_rate"] = 7654321 }
        );
    }
}
