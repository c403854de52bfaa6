using System.Text.Json;
using Moldau.Processes;

namespace Moldau.ObjectStores.Tests;

/// <summary>Runs the program <c>moldau</c>.</summary>
[Trait("category", "full")]
public sealed class ProgramTests : IDisposable
{
    private readonly Scratch folder = new();

    [Fact]
    public async Task Check_of_a_missing_folder_says_what_to_do()
    {
        Finished run = await RunAsync("store", "check", folder.PathOf("absent"), "--json");
        Assert.Equal(1, run.ExitCode);
        Assert.False(Assert.Single(JsonElement.Parse(run.Output).EnumerateArray()).GetProperty("works").GetBoolean());
        Assert.Contains("Correct the path", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Check_of_a_folder_leaves_nothing()
    {
        Finished run = (await RunAsync("store", "check", "--set", $"moldau.store={folder.Root}")).Succeeded();
        Assert.Contains("does all that a node needs", run.Errors, StringComparison.Ordinal);
        Assert.Empty(folder.Entries());
    }

    [Fact]
    public async Task Check_without_credentials_says_where_to_give_them()
    {
        await using var service = new FakeService(null);
        Finished run = await ChildProcess.RunAsync(
            MoldauProgram.BuiltExecutable(),
            [
                "store",
                "check",
                $"s3://bucket?region=auto&endpoint={service.Endpoint}",
                "--set",
                "rsm.config.storage.aws.credentials.provider.class=EnvironmentVariableCredentialsProvider",
            ],
            environment: new Dictionary<string, string>(StoreServer.Variables)
            {
                ["AWS_ACCESS_KEY_ID"] = "",
                ["AWS_SECRET_ACCESS_KEY"] = "",
            },
            token: Token
        );
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("Set AWS_ACCESS_KEY_ID", run.Errors, StringComparison.Ordinal);
    }

    /// <summary>The SDK reads such a body synchronously, which never ends on a thread that waits for sockets.</summary>
    [Fact]
    public async Task A_body_that_arrives_after_its_head_is_read()
    {
        string refusal = FakeService.Answer("403 Forbidden", "<Error><Code>AccessDenied</Code><Message>a late body</Message></Error>");
        await using var service = new FakeService(refusal, bodyDelay: TimeSpan.FromMilliseconds(500));
        Finished run = await RunAsync("store", "check", $"s3://bucket?region=auto&endpoint={service.Endpoint}");
        Assert.Contains("a late body", run.Output + run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_without_a_store_loads_no_SDK()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "not on this machine: /proc");
        var setup = new NodeSetup(folder.Root, FreePorts.NextPair());
        await using NodeProcess node = await NodeProcess.StartedAsync(new MoldauProgram(MoldauProgram.BuiltExecutable()), setup, Token);
        string[] mapped = LoadedAssemblies.Of(node.ProcessId);
        Assert.Contains("Moldau.Broker.dll", mapped);
        Assert.All(mapped, static name => Assert.DoesNotMatch(@"AWSSDK|Azure|ObjectStores\.S3|Microsoft\.Identity\.Client", name));
    }

    public void Dispose() => folder.Dispose();

    internal static Task<Finished> RunAsync(params string[] arguments) =>
        ChildProcess.RunAsync(MoldauProgram.BuiltExecutable(), arguments, environment: StoreServer.Variables, token: Token);
}
