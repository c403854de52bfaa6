using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

public sealed class AclTests(MoldauCli cli)
{
    [Fact]
    public async Task A_cluster_without_an_authorizer_says_so()
    {
        Finished refused = await cli.RunAsync("acl", "add", "alice", "read", "topic:orders");
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("SECURITY_DISABLED", refused.Errors, StringComparison.Ordinal);
        Assert.Contains("authorizer.class.name", refused.Errors, StringComparison.Ordinal);
        Assert.Equal(2, (await cli.RunAsync("acl", "add", "alice", "fly", "topic:orders")).ExitCode);
        Assert.Equal(2, (await cli.RunAsync("acl", "add", "alice", "read", "orders")).ExitCode);
        Assert.Equal(2, (await cli.RunAsync("acl", "add", "alice", "read", "topic:*-pii", "--deny")).ExitCode);
        Assert.Equal(2, (await cli.RunAsync("role", "assign", "billing", "alice,bob")).ExitCode);
        Assert.Equal(2, (await cli.RunAsync("acl", "delete")).ExitCode);
    }

    [Fact]
    public async Task Permissions_and_roles_are_added_listed_and_deleted()
    {
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("acl")), FreePorts.NextPair())
        {
            Settings = new Dictionary<string, string>
            {
                ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                ["super.users"] = "User:ANONYMOUS",
            },
        };
        await using NodeProcess node = await NodeProcess.StartedAsync(
            new MoldauProgram(MoldauCli.Executable),
            setup,
            TestContext.Current.CancellationToken
        );
        (await RunAsync("acl", "add", "alice", "read,write", "topic:team-*", "cluster", "--host", "10.0.0.0/8")).Succeeded();
        (await RunAsync("acl", "add", "*", "describe", "topic:*", "--deny")).Succeeded();
        (await RunAsync("acl", "add", "Role:billing", "read", "topic:bills")).Succeeded();
        (await RunAsync("role", "assign", "billing", "bob", "team-*")).Succeeded();
        Assert.Equal(
            [
                "User:*\tdeny\tdescribe\ttopic:*\t*",
                "User:alice\tallow\tread\ttopic:team-*\t10.0.0.0/8",
                "User:alice\tallow\twrite\ttopic:team-*\t10.0.0.0/8",
            ],
            (await RunAsync("acl", "list", "--applies-to", "topic:team-orders")).Succeeded().Lines
        );
        Assert.Equal(["billing\tUser:bob, User:team-*\tread topic:bills"], (await RunAsync("role", "list")).Succeeded().Lines);
        (await RunAsync("role", "remove", "billing", "team-*", "--dry-run")).Succeeded();
        Assert.Equal(1, (await RunAsync("role", "remove", "billing", "team-*", "carol")).ExitCode);
        (await RunAsync("role", "remove", "billing", "team-*")).Succeeded();
        Finished missing = await RunAsync("role", "remove", "billing", "carol");
        Assert.Equal(1, missing.ExitCode);
        Assert.Contains("User:carol: RESOURCE_NOT_FOUND", missing.Errors, StringComparison.Ordinal);
        Assert.Equal(
            ["would delete allow Role:billing all user:User:bob", "would delete allow Role:billing read topic:bills"],
            Sorted(await RunAsync("acl", "delete", "--user", "Role:billing", "--dry-run"))
        );
        Assert.Equal(4, (await RunAsync("acl", "list", "--user", "alice", "--operation", "read,write")).Succeeded().Lines.Length);
        Assert.Equal(4, (await RunAsync("acl", "delete", "--user", "alice", "--operation", "read,write")).Succeeded().Lines.Length);
        Assert.Equal(3, JsonElement.Parse((await RunAsync("acl", "list", "--json")).Succeeded().Output).GetArrayLength());

        Task<Finished> RunAsync(params string[] arguments) =>
            ChildProcess.RunAsync(
                MoldauCli.Executable,
                arguments,
                null,
                new Dictionary<string, string> { ["MOLDAU_BOOTSTRAP"] = setup.Bootstrap },
                TimeSpan.FromMinutes(1),
                TestContext.Current.CancellationToken
            );
    }

    private static string[] Sorted(Finished finished) => [.. finished.Succeeded().Lines.Order(StringComparer.Ordinal)];
}
