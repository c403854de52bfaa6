using System.Diagnostics;
using Moldau.Processes;

namespace Moldau.Compat.Security;

/// <summary>
/// Apache Kafka serves with the configuration that <c>moldau security init</c> creates, as docs/security/secure-cluster.md says.
/// </summary>
[Trait("category", "long")]
public sealed class CreatedConfigurationTests
{
    [Fact]
    public async Task Apache_Kafka_serves_with_the_configuration_that_moldau_creates()
    {
        KafkaPeer peer = Client.RequirePeer();
        using CancellationTokenSource deadline = Client.Deadline();
        using var folder = new TemporaryFolder();
        string program = MoldauProgram.BuiltExecutable(),
            cluster = folder.File("cluster");
        (
            await ChildProcess.RunAsync(
                program,
                ["security", "init", cluster, "--cluster", $"127.0.0.1:{FreePorts.NextForCluster()}"],
                token: deadline.Token
            )
        ).Succeeded();

        using Process server = Process.Start(peer.DescribeTool(["server", Path.Combine(cluster, "node1", "server.properties")]))!;
        Task<string> log = server.StandardOutput.ReadToEndAsync(deadline.Token),
            errors = server.StandardError.ReadToEndAsync(deadline.Token);
        try
        {
            Finished created = await Client.EventuallyAsync(
                () =>
                    ChildProcess.RunAsync(
                        program,
                        ["topic", "create", "orders", "--command-config", Path.Combine(cluster, "admin.properties")],
                        token: deadline.Token
                    ),
                created => created.ExitCode == 0 || server.HasExited,
                deadline.Token
            );
            if (server.HasExited)
                Assert.Fail($"Apache Kafka has ended: {await log}{await errors}");
            created.Succeeded();
        }
        finally
        {
            if (!server.HasExited)
                server.Kill(entireProcessTree: true);
            await server.WaitForExitAsync(CancellationToken.None);
        }
    }
}
