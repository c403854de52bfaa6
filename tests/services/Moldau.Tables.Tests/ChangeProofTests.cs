using System.Text.Json.Nodes;
using Moldau.Client.Admin;
using Moldau.DataFiles;
using Moldau.Protocol;
using Moldau.Tables.Definitions;
using Moldau.Testing;
using static Moldau.Tables.Tests.Scene;

namespace Moldau.Tables.Tests;

/// <summary>Tests that only records with a proof change a table.</summary>
public sealed class ChangeProofTests
{
    [Theory]
    [InlineData("pause", "no proof")]
    [InlineData("pause of the first release", "Earlier versions")]
    [InlineData("delete", "no proof")]
    [InlineData("owner", "no proof")]
    [InlineData("mode", "more than the state")]
    [InlineData("replacement", "another table has the name")]
    [InlineData("damage", "no definition")]
    public Task A_record_without_proof_is_ignored_and_reported_and_no_later_change_builds_on_it(string kind, string reason) =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync("{'n':1}");
            StoredTable table = await StoredAsync(scene);
            long offset = await WriteAsync(scene, Forge(table, kind));
            await scene.WriteAsync("{'n':2}");
            TableDescription described = await scene.Admin.DescribeAsync("t");
            Assert.Equal((table.Definition, offset), (described.Definition, described.Ignored!.Offset));
            Assert.Contains(reason, described.Ignored.Reason);

            await scene.RetryAsync();
            Assert.Equal(table.Definition, (await scene.Admin.DescribeAsync("t")).Definition);
            Assert.Empty(await scene.Admin.ListIgnoredAsync());
        });

    [Fact]
    public Task A_table_outlasts_the_loss_of_its_record_and_of_its_proof_and_can_still_be_deleted() =>
        RunAsync(async scene =>
        {
            SimulatedService worker = await scene.BeginAsync("{'n':1}");
            worker.Kill();
            await WriteAsync(scene, null);
            await RemoveProofsAsync(scene);
            await RecreateDefinitionsAsync(scene);
            scene.StartWorker();
            await scene.WriteAsync("{'n':2}");
            Assert.NotNull((await scene.Admin.DescribeAsync("t")).Ignored);

            await scene.Admin.DeleteAsync("t");
            await scene.PassAsync(3);
            await RemoveProofsAsync(scene);
            Assert.Empty(await scene.Admin.ListAsync());
        });

    [Fact]
    public Task An_earlier_record_that_is_written_again_undoes_no_pause_and_no_deletion() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync("{'n':1}");
            byte[] created = (await StoredAsync(scene)).ToBytes();
            await scene.Admin.PauseAsync("t");
            await WriteAsync(scene, created);
            Assert.True((await scene.Admin.DescribeAsync("t")).Definition.IsPaused);
            await scene.Admin.DeleteAsync("t");
            await WriteAsync(scene, created);
            await scene.PassAsync(3);
            Assert.Empty(await scene.Admin.ListAsync());
            Assert.Equal("the table was deleted since", Assert.Single(await scene.Admin.ListIgnoredAsync()).Reason);
        });

    [Fact]
    public Task A_table_of_the_first_release_runs_without_an_owner_and_is_protected_from_then_on() =>
        RunWithAclsAsync(async scene =>
        {
            await scene.CreateAsync();
            StoredTable table = await StoredAsync(scene);
            await RemoveProofsAsync(scene);
            await RecreateDefinitionsAsync(scene);
            await WriteAsync(scene, AsReleased(table));
            scene.StartWorker();
            await scene.WriteAsync("{'n':1}");
            await WriteAsync(scene, null);
            await scene.WriteAsync("{'n':2}");
            Assert.Null((await scene.Admin.DescribeAsync("t")).Definition.Owner);

            await scene.Admin.AlterOwnerAsync("t", "alice");
            await scene.UntilAsync(static status => status.Problem?.Cause == TableFailure.Access);
        });

    [Fact]
    public Task The_first_release_still_creates_a_table_in_a_cluster_without_an_authorizer() =>
        RunAsync(async scene =>
        {
            byte[] created = await CreateAsReleasedAsync(scene, isGranted: true);
            await scene.WriteAsync("{'n':1}");
            await scene.AssertNumbersAsync(1);
            Assert.Empty(await scene.Admin.ListIgnoredAsync());

            await scene.Admin.DeleteAsync("t");
            await WriteAsync(scene, created);
            Assert.Empty(await scene.Admin.ListAsync());
        });

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public Task A_new_table_of_the_first_release_is_ignored_with_an_authorizer_or_without_its_grant(bool hasAuthorizer, bool isGranted)
    {
        return hasAuthorizer ? RunWithAclsAsync(CheckAsync) : RunAsync(CheckAsync);

        async Task CheckAsync(Scene scene)
        {
            await CreateAsReleasedAsync(scene, isGranted);
            Assert.Empty(await scene.Admin.ListAsync());
            Assert.Contains("Earlier versions", Assert.Single(await scene.Admin.ListIgnoredAsync()).Reason);
        }
    }

    [Theory]
    [InlineData("earlier worker", true)]
    [InlineData("no grant", false)]
    [InlineData("upgraded worker", false)]
    [InlineData("old report", false)]
    public Task With_an_authorizer_a_table_of_the_first_release_is_accepted_once_an_earlier_worker_runs_it(string kind, bool isAccepted) =>
        RunWithAclsAsync(async scene =>
        {
            scene.Pacing = scene.Pacing with { Ledger = TimeSpan.FromSeconds(3) };
            await CreateAsReleasedAsync(scene, isGranted: kind != "no grant");
            await scene.PassAsync(3);
            Assert.Single(await scene.Admin.ListIgnoredAsync());

            DateTimeOffset reported = scene.Kafka.Time.GetUtcNow().AddMinutes(kind == "old report" ? -11 : 0);
            JsonObject status = JsonAccess.ParseObject(new StoredStatus(0, new TableStatus { Reported = reported }).ToBytes());
            if (kind != "upgraded worker")
                status.Remove("aclHolder");
            await scene.Kafka.ProduceAsync(TableTopics.StatusRecord(new StoredTable(Definition, "abc", 0, 0), status.ToUtf8()));
            Assert.Equal(isAccepted ? 1 : 0, (await scene.Admin.ListAsync()).Count);
            if (isAccepted)
                Assert.Equal(1, (await scene.WriteAsync("{'n':1}")).Rows);
        });

    [Theory]
    [InlineData("delete")]
    [InlineData("pause")]
    public Task A_worker_that_may_not_read_a_proof_keeps_the_accepted_table(string kind) =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync("{'n':1}");
            StoredTable table = await StoredAsync(scene);
            scene.Kafka.FailNext(ApiKey.OffsetFetch, ErrorCode.GroupAuthorizationFailed, int.MaxValue);
            await WriteAsync(scene, Forge(table, kind));
            await scene.PassAsync(5);
            Assert.Equal(table, await StoredAsync(scene));
            await scene.WriteAsync("{'n':2}");

            scene.Kafka.FailNext(ApiKey.OffsetFetch, ErrorCode.GroupAuthorizationFailed, 0);
            Assert.Contains("no proof", Assert.Single(await scene.Admin.ListIgnoredAsync()).Reason);
        });

    [Fact]
    public Task A_proven_change_cannot_take_the_owner_away() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync("{'n':1}");
            StoredTable table = await StoredAsync(scene);
            table = table with { Change = TableChangeKind.Alter, Definition = table.Definition with { Owner = null } };
            await ChangeProof.Of(scene.Kafka.Client, table, table.ToBytes()).GiveAsync(null, default);
            await WriteAsync(scene, table.ToBytes());
            TableDescription described = await scene.Admin.DescribeAsync("t");
            Assert.Equal("User:ANONYMOUS", described.Definition.Owner);
            Assert.Contains("no owner", described.Ignored!.Reason);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_table_is_deleted_with_its_topic_while_no_worker_runs(bool isTopicFirst) =>
        RunAsync(async scene =>
        {
            (await scene.BeginAsync("{'n':1}")).Kill();
            if (!isTopicFirst)
                await scene.Admin.DeleteAsync("t");
            await scene.Kafka.Client.Admin.Topics.DeleteAsync(["t"]);
            await scene.PassAsync(1);
            if (isTopicFirst)
                await scene.Admin.DeleteAsync("t");
            await scene.CreateAsync(Definition with { Destination = Folder + "2" });
            scene.StartWorker();
            await scene.ProduceAsync(0, 2);
            await scene.UntilRowsAsync(2);
            Assert.Empty(await scene.Admin.ListIgnoredAsync());
        });

    [Fact]
    public Task The_broker_replaces_the_user_that_a_client_claims() =>
        RunAsync(async scene =>
        {
            await scene.Kafka.CreateTopicAsync("t");
            TableDescription table = await new TableAdmin(scene.Kafka.Client) { User = "User:admin" }.CreateAsync(Definition);
            Assert.Equal("User:ANONYMOUS", table.Definition.Owner);
            CommittedOffset malformed = new(new TopicPartition("t", 0), 0, Metadata: "table-change\nt\nt\n\n\nUser:admin\n\n");
            Assert.Equal(
                ErrorCode.InvalidRequest,
                (await scene.Kafka.Client.Admin.Groups.AlterOffsetsAsync("moldau-table-t", [malformed]))[0].Error
            );
        });

    internal static byte[]? Forge(StoredTable table, string kind)
    {
        StoredTable paused = table with
        {
            Change = TableChangeKind.Pause,
            Revision = table.Revision + 1,
            Definition = table.Definition with { IsPaused = true },
        };
        return kind switch
        {
            "pause" => paused.ToBytes(),
            "pause of the first release" => AsReleased(paused),
            "owner" => (
                paused with
                {
                    Change = TableChangeKind.Alter,
                    Definition = table.Definition with { Owner = "User:bob" },
                }
            ).ToBytes(),
            "mode" => (paused with { Definition = table.Definition with { Mode = TableMode.Latest } }).ToBytes(),
            "replacement" => (table with { Id = "abc" }).ToBytes(),
            "damage" => "{"u8.ToArray(),
            _ => null,
        };
    }

    private static byte[] AsReleased(StoredTable table)
    {
        JsonObject json = table.ToJson();
        foreach (string name in (string[])["asked", "takesOver", "retry", "owner", "change", "topicId"])
            json.Remove(name);
        return json.ToUtf8();
    }

    // After a worker has begun to check proofs.
    private static async Task<byte[]> CreateAsReleasedAsync(Scene scene, bool isGranted)
    {
        await scene.Kafka.CreateTopicAsync("t");
        scene.StartWorker();
        await scene.PassAsync(20);
        var table = new StoredTable(Definition, "abc", 0, 0);
        Uuid topicId = (await scene.Kafka.Client.Admin.Topics.DescribeAsync(["t"]))[0].Id;
        if (isGranted)
            await new ReadGrant(scene.Kafka.Client, table, topicId).GiveAsync(default);
        byte[] record = AsReleased(table);
        await WriteAsync(scene, record);
        return record;
    }

    internal static async Task<StoredTable> StoredAsync(Scene scene) =>
        (await TableLedger.ReadAsync(scene.Kafka.Client, null, default)).Tables["t"];

    internal static async Task<long> WriteAsync(Scene scene, byte[]? value) =>
        (await scene.Kafka.ProduceAsync(TableTopics.DefinitionRecord("t", value))).Offset;

    // As their expiry does.
    internal static async Task RemoveProofsAsync(Scene scene)
    {
        IReadOnlyList<GroupListing> groups = await scene.Kafka.Client.Admin.Groups.ListAsync();
        GroupListing[] proofs = [.. groups.Where(static group => group.Id.Split('-') is ["moldau", "table", "t", _, _])];
        Assert.NotEmpty(proofs);
        foreach (GroupListing proof in proofs)
            (await scene.Kafka.Client.Admin.Groups.DeleteAsync(proof.Id)).ThrowIfFailed();
    }

    private static async Task RecreateDefinitionsAsync(Scene scene)
    {
        await scene.Kafka.Client.Admin.Topics.DeleteAsync([TableAdmin.DefinitionTopic]);
        await scene.PassAsync(1);
        await scene.Kafka.CreateTopicAsync(TableAdmin.DefinitionTopic);
    }
}
