using System.Diagnostics;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>Follows docs/security/secure-cluster.md with three nodes.</summary>
public sealed class SecuredClusterTests : IDisposable
{
    private const int Nodes = 3;

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-secured-").FullName;
    private readonly List<Process> nodes = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Admin => Path.Combine(folder, "cluster", "admin.properties");

    private string Alice => Path.Combine(folder, "alice.properties");

    [Fact]
    public async Task Users_can_do_only_what_their_ACLs_allow()
    {
        string addresses = string.Join(',', Enumerable.Range(0, Nodes).Select(_ => $"127.0.0.1:{FreePorts.NextForCluster()}"));
        (await RunAsync(null, "security", "init", Path.Combine(folder, "cluster"), "--cluster", addresses)).Succeeded();
        if (!OperatingSystem.IsWindows())
            Assert.Equal(
                UnixFileMode.None,
                File.GetUnixFileMode(Path.Combine(folder, "cluster", "node1")) & (UnixFileMode.GroupRead | UnixFileMode.OtherRead)
            );
        int registry = FreePorts.NextPair();
        for (int node = 1; node <= Nodes; node++)
            Start(node, node == 1 ? ["--registry", $"https://127.0.0.1:{registry}"] : []);
        foreach (Process node in nodes)
            await ReadyAsync(node);

        Finished status = (await RunAsync(null, "cluster", "status", "--command-config", Admin)).Succeeded();
        Assert.Contains("healthy", status.Lines[0], StringComparison.Ordinal);
        (await RunAsync("secret", "user", "add", "alice", "--command-config", Admin)).Succeeded();
        (await RunAsync(null, "topic", "create", "orders", "--command-config", Admin)).Succeeded();
        (await RunAsync(null, "acl", "add", "alice", "write,read", "topic:orders", "--command-config", Admin)).Succeeded();
        (await RunAsync(null, "quota", "set", "producer_byte_rate=10M", "--user", "alice", "--command-config", Admin)).Succeeded();

        await WriteSettingsAsync("secret");
        (await RunAsync("hello", "produce", "orders", "--command-config", Alice)).Succeeded();
        Finished read = (
            await RunAsync(null, "consume", "orders", "--from", "beginning", "--exit-at-end", "--command-config", Alice)
        ).Succeeded();
        Assert.Equal(["hello"], read.Lines);
        Finished refused = await RunAsync(null, "topic", "create", "others", "--command-config", Alice);
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("TOPIC_AUTHORIZATION_FAILED", refused.Errors, StringComparison.Ordinal);

        await UseRegistryAsync($"https://127.0.0.1:{registry}");

        await WriteSettingsAsync("guessed");
        Finished unknown = await RunAsync(null, "topic", "list", "--command-config", Alice);
        Assert.NotEqual(0, unknown.ExitCode);
        Assert.Contains("SASL_AUTHENTICATION_FAILED", unknown.Errors, StringComparison.Ordinal);
        Finished plain = await RunAsync(null, "topic", "list", "--bootstrap", addresses);
        Assert.Contains("requires an encrypted connection", plain.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Security_init_refuses_a_directory_with_files()
    {
        await File.WriteAllTextAsync(Path.Combine(folder, "ca.key"), "precious", Cancellation);
        Finished refused = await RunAsync(null, "security", "init", folder);
        Assert.Equal(2, refused.ExitCode);
        Assert.Contains("is not an empty directory", refused.Errors, StringComparison.Ordinal);
        Assert.Single(Directory.EnumerateFileSystemEntries(folder));
    }

    public void Dispose()
    {
        foreach (Process node in nodes)
        {
            if (!node.HasExited)
                node.Kill();
            node.WaitForExit();
            node.Dispose();
        }

        Directory.Delete(folder, recursive: true);
    }

    private void Start(int node, params string[] more) =>
        nodes.Add(
            Process.Start(
                ChildProcess.Describe(
                    MoldauCli.Executable,
                    ["start", "--config", Path.Combine(folder, "cluster", $"node{node}", "server.properties"), .. more]
                )
            )!
        );

    // As docs/integrations/schema-registry.md says. The registry keeps its topic with the certificate of the node.
    private async Task UseRegistryAsync(string url)
    {
        string schema = Path.Combine(folder, "order.avsc"),
            authority = $"schema.registry.ssl.truststore.location={Path.Combine(folder, "cluster", "ca.crt")}";
        await File.WriteAllTextAsync(schema, "\"string\"", Cancellation);
        string[] login = ["-X", $"schema.registry.url={url}", "-X", "basic.auth.user.info=alice:secret"];
        (await RunAsync(null, ["schema", "register", "orders-value", schema, .. login, "-X", authority])).Succeeded();
        Finished refused = await RunAsync(null, ["schema", "register", "others-value", schema, .. login, "-X", authority]);
        Assert.Contains("moldau acl add alice write topic:others", refused.Errors, StringComparison.Ordinal);
        Finished distrusted = await RunAsync(null, ["schema", "list", .. login]);
        Assert.Contains("set schema.registry.ssl.truststore.location", distrusted.Errors, StringComparison.Ordinal);
    }

    private static async Task ReadyAsync(Process node)
    {
        while (await node.StandardOutput.ReadLineAsync(Cancellation) is { } line)
            if (line.StartsWith("Stop it", StringComparison.Ordinal))
                return;
        Assert.Fail($"a node ended: {await node.StandardError.ReadToEndAsync(Cancellation)}");
    }

    // As the page says: the settings of the administrator with another user and password.
    private async Task WriteSettingsAsync(string password)
    {
        string[] lines = await File.ReadAllLinesAsync(Admin, Cancellation);
        await File.WriteAllLinesAsync(
            Alice,
            lines.Select(line =>
                line.StartsWith("sasl.jaas.config", StringComparison.Ordinal)
                    ? $"sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=\"alice\" password=\"{password}\";"
                    : line
            ),
            Cancellation
        );
    }

    private static Task<Finished> RunAsync(string? input, params string[] arguments) =>
        ChildProcess.RunAsync(MoldauCli.Executable, arguments, input, null, TimeSpan.FromMinutes(1), Cancellation);
}
