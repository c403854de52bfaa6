using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Node.Auditing;
using Moldau.Runtime.Files;
using Moldau.Security;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Node.Auditing;

public sealed class AuditLogTests
{
    private const string Path = "/audit.json";

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public void The_audit_log_records_refusals_and_optionally_permissions(bool includesAllowed, int expected) =>
        Run(includesAllowed, async (log, files) =>
        {
            var alice = new Access(new Principal(Principal.User, "alice"), "10.0.0.1", AllowAll.Instance);
            log.Record(alice, AclOperation.Read, ResourceType.Topic, "orders", false);
            log.Record(alice, AclOperation.Write, ResourceType.Topic, "orders", true);
            await log.Idle;
            JsonNode[] lines = Read(files);
            Assert.Equal(expected, lines.Length);
            Assert.Equal(
                ("User:alice", "10.0.0.1", "Read", "Topic", "orders", false),
                (
                    (string?)lines[0]["principal"],
                    (string?)lines[0]["host"],
                    (string?)lines[0]["operation"],
                    (string?)lines[0]["resourceType"],
                    (string?)lines[0]["resource"],
                    (bool)lines[0]["allowed"]!
                )
            );
        });

    [Fact]
    public void Rejections_of_a_full_queue_are_counted() => Run(true, async (log, files) =>
        {
            // Nothing is written before the first await.
            for (int i = 0; i < Limits.QueuedAuditEntries + 5; i++)
                log.Record(Access.None, AclOperation.Read, ResourceType.Topic, "t", false);
            await log.Idle;
            JsonNode[] lines = Read(files);
            Assert.Equal((Limits.QueuedAuditEntries, 5), (lines.Length, (int)lines[0]["notRecordedBefore"]!));
        });

    [Fact]
    public void Requests_between_nodes_are_audited_only_if_refused() => Run(true, async (log, files) =>
        {
            log.Record(Access.None, AclOperation.ClusterAction, ResourceType.Cluster, Access.ClusterName, true);
            log.Record(Access.None, AclOperation.ClusterAction, ResourceType.Cluster, Access.ClusterName, false);
            await log.Idle;
            Assert.False((bool)Assert.Single(Read(files))["allowed"]!);
        });

    private static void Run(bool includesAllowed, Func<AuditLog, IFileSystem, Task> scenario)
    {
        using var world = new SimulatedWorld(1);
        SimulatedProcess process = world.AddHost("node").Start();
        world.Run(() =>
            scenario(
                new AuditLog(
                    new AuditFile(Path, process.Files, process.Scheduler, NullLogger.Instance),
                    includesAllowed,
                    process.Scheduler
                ),
                process.Files
            )
        );
    }

    private static JsonNode[] Read(IFileSystem files)
    {
        using IFile file = files.Open(Path, FileOpen.Read);
        byte[] bytes = new byte[file.Length];
        file.Read(0, bytes);
        return
        [
            .. Encoding
                .UTF8.GetString(bytes)
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(static line => JsonNode.Parse(line)!),
        ];
    }
}
