using Moldau.Processes;

namespace Moldau.Compat.Registries;

/// <summary>A node with a schema registry, whose only user may use the topics of <see cref="NodeFixture.Name"/> for <c>orders</c>.</summary>
public sealed class SecuredRegistry : IAsyncLifetime
{
    public const string User = "alice",
        Password = "alice-secret";

    private readonly TemporaryFolder folder = new();
    private NodeProcess? node;

    public string Url { get; private set; } = "";

    /// <summary>Gets the address of the listener without authentication.</summary>
    public string Bootstrap => node!.Setup.Bootstrap;

    public async ValueTask InitializeAsync()
    {
        int console = FreePorts.NextPair();
        Url = $"http://127.0.0.1:{console + 1}";
        var program = new MoldauProgram(MoldauProgram.BuiltExecutable());
        node = await NodeProcess.StartedAsync(
            program,
            LoginListener.NodeWith(
                Path.Combine(folder.Path, "node"),
                console,
                "PLAIN",
                $"plain.PlainLoginModule required user_{User}=\"{Password}\"",
                ("moldau.registry.listener", Url)
            ),
            CancellationToken.None
        );
        // kafkajs sets the compatibility level of new subjects.
        (
            await ChildProcess.RunAsync(
                MoldauProgram.BuiltExecutable(),
                ["acl", "add", User, "write,alter-configs", "topic:orders*", "--bootstrap", node.Setup.Bootstrap]
            )
        ).Succeeded();
    }

    public async ValueTask DisposeAsync()
    {
        if (node is not null)
            await node.DisposeAsync();
        folder.Dispose();
    }
}
