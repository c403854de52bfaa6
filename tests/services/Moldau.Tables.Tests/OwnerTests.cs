using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Tables.Definitions;
using Moldau.Testing;
using static Moldau.Tables.Tests.Scene;

namespace Moldau.Tables.Tests;

/// <summary>Tests that a table is written only while its owner may read its topic. The worker is a super user.</summary>
public sealed class OwnerTests
{
    private static readonly AclEntry AliceReads = new(ResourceType.Topic, "t", "User:alice", AclOperation.Read);
    private static readonly TableDefinition OfAlice = Definition with { Owner = "alice" };

    [Fact]
    public Task A_table_pauses_while_its_owner_may_not_read_and_continues_by_itself() =>
        RunWithAclsAsync(async scene =>
        {
            await AllowAsync(scene, AliceReads);
            await scene.CreateAsync(OfAlice);
            scene.StartWorker();
            await scene.WriteAsync("{'n':1}");
            await RevokeAsync(scene);
            Assert.Contains("User:alice may not read the topic 't'", (await UntilPausedAsync(scene)).Problem!.Message);

            await scene.ProduceAsync(2, 1);
            await scene.Admin.ResumeAsync("t");
            await scene.UntilAsync(static status => status is { State: TableState.Paused, LagRecords: 1 });
            await scene.AssertNumbersAsync(1);

            await AllowAsync(scene, AliceReads);
            Assert.Equal(
                (TableState.Running, null),
                await scene.UntilTakenAsync() is var status ? (status.State, status.Problem) : default
            );
        });

    [Fact]
    public Task Access_that_is_lost_before_a_worker_begins_exports_nothing_until_the_owner_is_changed() =>
        RunWithAclsAsync(async scene =>
        {
            await AllowAsync(scene, AliceReads);
            await scene.CreateAsync(OfAlice);
            await scene.ProduceAsync(1, 1);
            await RevokeAsync(scene);
            scene.StartWorker();
            await UntilPausedAsync(scene);
            Assert.Equal(0, scene.Store.Requests);

            await scene.Admin.AlterOwnerAsync("t", "ANONYMOUS");
            Assert.Null((await scene.UntilTakenAsync()).OwnerUnchecked);
            TableDescription table = await scene.Admin.DescribeAsync("t");
            Assert.Equal(
                ("User:ANONYMOUS", TableChangeKind.Alter, "User:ANONYMOUS"),
                (table.Definition.Owner, table.LastChange!.Kind, table.LastChange.User)
            );
        });

    [Fact]
    public Task Lost_access_stays_lost_while_workers_cannot_read_the_ACLs() =>
        RunWithAclsAsync(async scene =>
        {
            await scene.CreateAsync(OfAlice);
            await scene.ProduceAsync(1, 1);
            SimulatedService worker = scene.StartWorker();
            await UntilPausedAsync(scene);
            scene.Kafka.FailNext(ApiKey.DescribeAcls, ErrorCode.ClusterAuthorizationFailed, int.MaxValue);
            await scene.UntilAsync(static status => status.Problem?.Message.Contains("earlier check", StringComparison.Ordinal) == true);
            worker.Kill();
            scene.StartWorker();
            await scene.UntilAsync(static status => status is { Owner: "worker-2", Problem.Cause: TableFailure.Access });
            Assert.Equal(0, scene.Store.Requests);

            await scene.Admin.AlterOwnerAsync("t", "ANONYMOUS");
            await scene.UntilTakenAsync();
        });

    [Theory, InlineData(false), InlineData(true)]
    public Task A_role_a_prefix_and_one_address_give_access_and_a_denial_takes_it(bool isKafka) =>
        RunWithAclsAsync(async scene =>
        {
            if (isKafka)
                scene.Kafka.HideDecisions();
            await AllowAsync(
                scene,
                new(ResourceType.User, "User:alice", "Role:etl", AclOperation.All),
                AliceReads with
                {
                    Principal = "Role:etl",
                    Pattern = PatternType.Prefixed,
                    Host = "10.0.0.1",
                },
                AliceReads with
                {
                    Permission = AclPermission.Deny,
                    Host = "10.0.0.2",
                }
            );
            await scene.CreateAsync(OfAlice);
            scene.StartWorker();
            await scene.WriteAsync("{'n':1}");
            await AllowAsync(scene, AliceReads with { Principal = "User:*", Permission = AclPermission.Deny });
            await UntilPausedAsync(scene);
        });

    [Fact]
    public Task A_topic_that_is_open_to_everyone_closes_with_its_first_ACL() =>
        RunWithAclsAsync(
            async scene =>
            {
                await scene.CreateAsync(OfAlice);
                scene.StartWorker();
                await scene.WriteAsync("{'n':1}");
                await AllowAsync(scene, AliceReads with { Principal = "User:bob" });
                await UntilPausedAsync(scene);
            },
            opensTopics: true
        );

    [Fact]
    public Task The_audit_topic_does_not_open_when_its_last_ACL_is_removed() =>
        RunWithAclsAsync(
            async scene =>
            {
                await AllowAsync(scene, AliceReads);
                await scene.CreateAsync(OfAlice);
                scene.StartWorker();
                await scene.UntilAsync(static status => status.State == TableState.Running);
                await RevokeAsync(scene);
                await UntilPausedAsync(scene);
            },
            opensTopics: true,
            auditTopic: "t"
        );

    [Theory, InlineData(false), InlineData(true)]
    public Task A_schema_that_the_registry_would_refuse_the_owner_gives_error_rows_until_an_ACL_allows_it(bool isReferenced) =>
        RunWithAclsAsync(async scene =>
        {
            await AllowAsync(scene, AliceReads);
            await scene.CreateAsync(OfAlice with { ValueFormat = ColumnFormat.Registry, ValueSchema = null });
            byte[] own = scene.Registry.Register(MemoryTable.Record("{'name':'n','type':'int'}")),
                foreign = scene.Registry.Register(
                    "{'type':'record','name':'pay','fields':[{'name':'salary','type':'int'}]}",
                    subject: isReferenced ? "pay" : ":.hr:pay-value"
                );
            if (isReferenced)
                foreign = scene.Registry.Register(MemoryTable.Record("{'name':'p','type':'pay'}"), uses: "pay");
            scene.StartWorker();
            await scene.ProduceAsync(new ProducerRecord("t", (byte[])[.. own, 2]), new ProducerRecord("t", (byte[])[.. foreign, 2]));
            Assert.Contains(
                "may not see the schema",
                (await scene.UntilRowsAsync(1, errors: 1)).Problem?.Message,
                StringComparison.Ordinal
            );
            Assert.DoesNotContain("salary", await scene.ColumnsAsync(), StringComparison.Ordinal);
            Assert.Contains(
                "owner User:alice may",
                (string?)(await scene.RowsAsync(errors: true))[0]["_kafka_error"],
                StringComparison.Ordinal
            );

            await AllowAsync(scene, new AclEntry(ResourceType.Topic, "pay", "User:alice", AclOperation.Describe));
            Assert.Equal(2, (await scene.RetryAsync()).Rows);
            Assert.Contains("salary", await scene.ColumnsAsync(), StringComparison.Ordinal);
        });

    // As after an upgrade from a release without the rule, with subjects that are named after records.
    [Fact]
    public Task Schemas_that_the_owner_may_not_see_keep_their_columns_and_keys_and_get_no_new_ones() =>
        RunWithAclsAsync(async scene =>
        {
            AclEntry sees = new(ResourceType.Topic, "acme.", "User:alice", AclOperation.Describe) { Pattern = PatternType.Prefixed };
            byte[] key = scene.Registry.Register(MemoryTable.Record("{'name':'id','type':'int'}"), subject: "acme.Key"),
                laterKey = scene.Registry.Register(
                    MemoryTable.Record("{'name':'id','type':'int'},{'name':'secret','type':'int'}"),
                    subject: "acme.Key"
                ),
                value = scene.Registry.Register(MemoryTable.Record("{'name':'n','type':'int'}"), subject: "acme.Value");
            await AllowAsync(scene, AliceReads, sees);
            await scene.CreateAsync(
                OfAlice with
                {
                    Mode = TableMode.Latest,
                    KeyFormat = ColumnFormat.Registry,
                    ValueFormat = ColumnFormat.Registry,
                    ValueSchema = null,
                }
            );
            SimulatedService worker = scene.StartWorker();
            await scene.WriteAsync(Record([.. key, 2], [.. value, 2]));
            worker.Kill();
            await scene.Kafka.Client.Admin.Acls.DeleteAsync(new() { ResourceName = sees.ResourceName });

            scene.StartWorker();
            TableStatus status = await scene.WriteAsync(Record([.. key, 2], [.. value, 4]));
            Assert.Equal((TableState.Running, 0), (status.State, status.ErrorRows));
            Assert.Contains("may not see the schema", status.Problem?.Message, StringComparison.Ordinal);
            await scene.AssertNumbersAsync(2);

            status = await scene.WriteAsync(
                Record([.. laterKey, 2, 2], [.. value, 6]),
                new ProducerRecord("t", (byte[])[.. laterKey, 4, 2], (byte[]?)null)
            );
            Assert.Equal(2, status.ErrorRows);
            Assert.DoesNotContain("secret", (await scene.OpenAsync()).Metadata.CopyJson().ToJsonString(), StringComparison.Ordinal);

            await AllowAsync(scene, sees);
            Assert.Equal(0, (await scene.RetryAsync()).ErrorRows);
            await scene.AssertNumbersAsync(2, 3);
            await scene.UntilAsync(static each => each.Problem is null);

            static ProducerRecord Record(byte[] key, byte[] value) => new("t", key, value);
        });

    // As on Apache Kafka, no broker says whether the owner is a super user.
    [Fact]
    public Task An_owner_of_unknown_standing_is_reported_until_it_has_an_ACL_and_then_needs_it() =>
        RunWithAclsAsync(async scene =>
        {
            scene.Kafka.HideDecisions();
            await scene.CreateAsync(OfAlice);
            SimulatedService worker = scene.StartWorker();
            Assert.NotNull((await scene.WriteAsync("{'n':1}")).OwnerUnchecked);

            await AllowAsync(scene, AliceReads);
            await scene.UntilAsync(static status => status.OwnerUnchecked is null);
            worker.Kill();
            await RevokeAsync(scene);
            scene.StartWorker();
            await UntilPausedAsync(scene);

            await scene.Kafka.Client.Admin.Topics.DeleteAsync([TableAdmin.StatusTopic]);
            await scene.PassAsync(70);
            await UntilPausedAsync(scene);
        });

    [Theory]
    [InlineData("")]
    [InlineData("User:*")]
    [InlineData("a\nb")]
    public void An_owner_is_one_user(string owner) =>
        Assert.Equal(TableFailure.Invalid, Assert.Throws<TableException>(() => DefinitionCheck.NormalizeOwner(owner)).Failure);

    private static Task AllowAsync(Scene scene, params AclEntry[] entries) => scene.Kafka.Client.Admin.Acls.CreateAsync(entries);

    private static async Task RevokeAsync(Scene scene) => Assert.NotEmpty(await scene.Kafka.Client.Admin.Acls.DeleteAsync(new()));

    private static Task<TableStatus> UntilPausedAsync(Scene scene) =>
        scene.UntilAsync(static status => status is { State: TableState.Paused, Problem.Cause: TableFailure.Access });
}
