using Moldau.Client;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Resources;

/// <summary>Runs a node with an authorizer and a schema registry, and commands against it.</summary>
internal sealed class ManagedNode : TemporaryNode
{
    public const string Password = "s3cret of billing";

    private readonly int registry = FreePorts.NextPair();

    public string Registry => $"http://127.0.0.1:{registry}";

    /// <summary>Starts a node without topics, whose clients are super users, or else may do what no ACL covers.</summary>
    public static async Task<ManagedNode> StartAsync(bool isSuperUser = true, bool hasBackup = false)
    {
        var node = new ManagedNode();
        Dictionary<string, string> backup = hasBackup
            ? new() { ["moldau.store"] = Directory.CreateDirectory(node.PathOf("store")).FullName, ["moldau.backup.enable"] = "true" }
            : [];
        await node.LaunchAsync(
            new Dictionary<string, string>(backup)
            {
                ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                [isSuperUser ? "super.users" : "allow.everyone.if.no.acl.found"] = isSuperUser ? "User:ANONYMOUS" : "true",
                ["moldau.registry.listener"] = $"{node.registry}",
            }
        );
        await using KafkaClient client = KafkaClient.Create(node.Node.Setup.Bootstrap);
        await client.Admin.Topics.DeleteAsync(["moldau-probe"]);
        return node;
    }

    /// <summary>Runs <c>moldau apply</c> with a file on standard input.</summary>
    public Task<Finished> ApplyAsync(string file, params string[] options) =>
        RunAsync(file, ["apply", "-f", "-", "--registry", Registry, .. options]);

    /// <summary>Returns the lines of a run that succeeds.</summary>
    public async Task<string[]> PlanAsync(string file, params string[] options) => (await ApplyAsync(file, options)).Succeeded().Lines;

    public async Task<string> ExportAsync(params string[] options) => (await RunAsync(null, ["export", .. options])).Succeeded().Output;

    public Task<Finished> RunAsync(string? input, params string[] arguments) =>
        ChildProcess.RunAsync(
            MoldauCli.Executable,
            arguments,
            input ?? "",
            new Dictionary<string, string>
            {
                ["MOLDAU_BOOTSTRAP"] = Node.Setup.Bootstrap,
                ["BILLING_PASSWORD"] = Password,
                ["MOLDAU_PASSWORD_BILLING"] = Password,
            },
            TimeSpan.FromMinutes(1),
            TestContext.Current.CancellationToken
        );
}
