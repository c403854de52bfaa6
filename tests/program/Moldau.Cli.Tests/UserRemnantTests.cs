using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>Tests that the permissions and quotas of a deleted user do not go unnoticed to the next one of the same name.</summary>
public sealed class UserRemnantTests(MoldauCli cli)
{
    [Fact]
    public async Task Deleting_a_user_names_what_stays_and_can_delete_it_too()
    {
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("users")), FreePorts.NextPair())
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
        Assert.Equal(["added alice"], (await RunAsync("secret\n", "user", "add", "alice")).Succeeded().Lines);
        Assert.Equal(["changed the password of alice"], (await RunAsync("other\n", "user", "add", "alice")).Succeeded().Lines);
        (await RunAsync(null, "acl", "add", "alice", "read,write", "topic:orders")).Succeeded();
        (await RunAsync(null, "acl", "add", "bob", "read", "topic:orders")).Succeeded();
        (await RunAsync(null, "role", "assign", "billing", "alice")).Succeeded();
        (await RunAsync(null, "quota", "set", "producer_byte_rate=10M", "--user", "alice")).Succeeded();

        Finished deleted = (await RunAsync(null, "user", "delete", "alice")).Succeeded();
        Assert.Equal(["deleted alice"], deleted.Lines);
        Assert.Contains("3 permissions and 1 quota of alice stay", deleted.Errors, StringComparison.Ordinal);
        Assert.Equal(4, (await RunAsync(null, "user", "delete", "alice", "--permissions")).Succeeded().Lines.Length);
        Assert.Contains("bob", Assert.Single((await RunAsync(null, "acl", "list")).Succeeded().Lines), StringComparison.Ordinal);
        Assert.DoesNotContain("alice", (await RunAsync(null, "quota", "list")).Succeeded().Output, StringComparison.Ordinal);
        Assert.Equal(1, (await RunAsync(null, "user", "delete", "alice", "--permissions")).ExitCode);

        // These are the permissions of everybody, not those of a user.
        (await RunAsync(null, "acl", "add", "*", "read", "topic:news")).Succeeded();
        Assert.Equal(1, (await RunAsync(null, "user", "delete", "*", "--permissions")).ExitCode);
        Assert.Equal(2, (await RunAsync(null, "acl", "list")).Succeeded().Lines.Length);

        // In a cluster that 'security init' has not made, this name may be that of another node.
        (await RunAsync(null, "acl", "add", "CN=node7", "cluster-action", "cluster")).Succeeded();
        Finished unregistered = (await RunAsync(null, "cluster", "unregister", "7", "--dry-run")).Succeeded();
        Assert.Equal(["would unregister broker 7"], unregistered.Lines);
        Assert.Contains("moldau acl delete --user CN=node7", unregistered.Errors, StringComparison.Ordinal);

        Task<Finished> RunAsync(string? input, params string[] arguments) =>
            ChildProcess.RunAsync(
                MoldauCli.Executable,
                arguments,
                input,
                new Dictionary<string, string> { ["MOLDAU_BOOTSTRAP"] = setup.Bootstrap },
                TimeSpan.FromMinutes(1),
                TestContext.Current.CancellationToken
            );
    }
}
