using System.CommandLine;
using System.Text.Json;
using System.Text.RegularExpressions;
using Moldau.Cli.Tests.Manual;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Permissions;

/// <summary>
/// Runs each command in the table of permissions.md as a super user, with exactly its ACLs, and without each of them. Not beside other
/// tests, because the commands write to the console of this process.
/// </summary>
[Trait("category", "full")]
[CollectionDefinition(nameof(CommandAclTests), DisableParallelization = true), Collection(nameof(CommandAclTests))]
public sealed partial class CommandAclTests(GuardedWard ward) : IClassFixture<GuardedWard>
{
    /// <summary>Stands for the user in a command line.</summary>
    internal const string Caller = "CALLER";

    /// <summary>A second trial of <c>transaction abort</c>, which has to be refused.</summary>
    internal const string AbortOfLiveTransaction = "transaction abort TOPIC, which does not hang";

    // They need no cluster or no ACL, or are services. Benchmarks create, produce, consume and delete.
    private static readonly string[] WithoutAcls =
    [
        .. "start dev console registry health profile bench security storage store backup restore log protocol completion".Split(' '),
        "connect",
        "connector",
        "token renew",
        "token delete",
        "table worker",
    ];

    // They show only what their user may see, and name what is left out.
    private static readonly string[] Showing =
        "doctor usage export list describe members moves top show docs quorum logs producers features apis".Split(' ');

    private static readonly Dictionary<string, (string Operation, string Resource)[]> Documented = ReadTable();

    public static TheoryData<string> Commands => [.. Documented.Keys.Except(Restores)];

    private static IEnumerable<string> Restores =>
        Documented.Keys.Where(static each => each.StartsWith("topic restore", StringComparison.Ordinal));

    [Fact]
    public void The_manual_lists_every_command_that_changes_something() =>
        Assert.All(PathsOf(CommandTree.Root, ""), static path =>
            Assert.True(
                Documented.Keys.Any(each => $"{each} ".StartsWith($"{path} ", StringComparison.Ordinal))
                    || WithoutAcls.Any(each => $"{path} ".StartsWith($"{each} ", StringComparison.Ordinal))
                    || Showing.Contains(path.Split(' ')[^1]),
                path
            )
        );

    [Theory]
    [Trait("category", "long")]
    [MemberData(nameof(Commands))]
    public Task A_command_gets_the_result_of_a_super_user_or_names_the_missing_ACL(string command) =>
        TryAsync(ward, command, Documented[command]);

    [Fact]
    public async Task A_restore_gets_the_result_of_a_super_user_or_names_the_missing_ACL()
    {
        await using var saving = new GuardedWard { SavesOften = true };
        await saving.InitializeAsync();
        Assert.NotEmpty(Restores);
        foreach (string command in Restores)
            await TryAsync(saving, command, Documented[command]);
    }

    [Fact]
    public async Task Without_the_reports_of_brokers_a_command_finds_out_what_is_hidden()
    {
        await using var kafka = new GuardedWard { IsKafka = true };
        await kafka.InitializeAsync();
        await TryAsync(
            kafka,
            "cluster wait --can-stop",
            [("describe", "cluster"), ("describe", "topic:*"), ("describe-configs", "topic:*")]
        );
        await TryAsync(kafka, "cluster unregister --above", Documented["cluster unregister --above"]);

        string user = await kafka.UserWithAsync(Documented["cluster status"]);
        await kafka.DoAsync($"acl add {user} describe topic:secret-* --deny");
        await kafka.Ward.SettleAsync();
        Assert.Contains("Describe on topic:*", (await kafka.RunAsync(user, "cluster status")).Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_broker_is_neither_made_a_voter_nor_unregistered_while_it_runs()
    {
        await ward.DoAsync("cluster set-feature kraft.version=1");
        await ward.Ward.SettleAsync();
        // The command knows the first address as that of a broker. Only the controller finds out about the second.
        foreach (string address in (string[])[ward.AddressOf(3), ward.Ward.AddressOf(3)])
        {
            Finished added = await ward.RunAsync(GuardedWard.Administrator, $"cluster voters add 3 --address {address}");
            Assert.Equal((1, true), (added.ExitCode, added.Errors.Contains("not a controller listener", StringComparison.Ordinal)));
        }

        Finished unregistered = await ward.RunAsync(GuardedWard.Administrator, "cluster unregister 3");
        Assert.Equal((1, true), (unregistered.ExitCode, unregistered.Errors.Contains("it is running", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_running_voter_is_not_unregistered()
    {
        Finished run = await ward.RunAsync(GuardedWard.Administrator, "cluster unregister 1 --controller");
        Assert.Equal((1, true), (run.ExitCode, run.Errors.Contains("it is a running voter", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("delete", true)]
    [InlineData("write", false)]
    public async Task Deleting_a_subject_is_audited(string operation, bool isAllowed)
    {
        await using var trial = new CommandTrial(ward);
        CommandRun run = await trial.PrepareAsync("schema delete TOPIC-value");
        string user = await ward.UserWithAsync([(operation, $"topic:{trial.Topic}")]);
        Assert.Equal(isAllowed ? 0 : 1, (await ward.RunAsync(user, run.Command)).ExitCode);
        JsonElement entry = await ward.AuditedAsync(("principal", $"User:{user}"), ("operation", "Delete"), ("resource", trial.Topic));
        Assert.Equal(isAllowed, entry.GetProperty("allowed").GetBoolean());
        Assert.StartsWith($"DELETE /subjects/{trial.Topic}-value", entry.GetProperty("request").GetString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--at -1h --as copy", true)]
    [InlineData("--as copy", true)]
    [InlineData("--as copy", false)]
    public async Task The_audit_entry_of_a_restore_names_the_source(string options, bool isAllowed)
    {
        string user = await ward.UserWithAsync([("alter", "cluster"), ("create", isAllowed ? "topic:copy" : "topic:other")]);
        await ward.RunAsync(user, $"topic restore salaries {options}");
        JsonElement entry = await ward.AuditedAsync(("principal", $"User:{user}"), ("operation", "Create"), ("resource", "copy"));
        Assert.Equal(("salaries", isAllowed), (entry.GetProperty("source").GetString(), entry.GetProperty("allowed").GetBoolean()));
    }

    [Fact]
    public async Task Commands_that_change_nothing_keep_their_result_where_it_does_not_depend_on_what_is_hidden()
    {
        await using var trial = new CommandTrial(ward);
        await trial.PrepareAsync("group export GROUP");
        string user = await ward.UserWithAsync([("describe", "cluster"), ("describe", "group:*")]);
        foreach (string command in (string[])["cluster status", $"group describe {trial.Group}", "group list --by-topic"])
            Assert.Contains("may not describe", (await ward.RunAsync(user, command)).Succeeded().Errors, StringComparison.Ordinal);
        Assert.Equal(1, (await ward.RunAsync(user, "group list --lag")).ExitCode);
        await ward.CleanUpAsync();
    }

    private static async Task TryAsync(GuardedWard ward, string command, (string Operation, string Resource)[] acls)
    {
        try
        {
            await TryAsync(ward, command, null, null);
            await TryAsync(ward, command, acls, null);
            foreach ((string Operation, string Resource) missing in acls)
                await TryAsync(ward, command, [.. acls.Where(each => each != missing)], missing);
        }
        finally
        {
            await ward.CleanUpAsync();
        }
    }

    // Without ACLs, as a super user.
    private static async Task TryAsync(
        GuardedWard ward,
        string command,
        (string Operation, string Resource)[]? acls,
        (string Operation, string Resource)? missing
    )
    {
        await using var trial = new CommandTrial(ward);
        CommandRun prepared = await trial.PrepareAsync(command);
        await ward.Ward.SettleAsync();
        string user = acls is null
            ? GuardedWard.Administrator
            : await ward.UserWithAsync(acls.Select(each => (each.Operation, trial.Resolve(each.Resource))));

        Finished run = await ward.RunAsync(user, prepared.Command.Replace(Caller, user), prepared.Input);

        if (missing is var (operation, resource) && run.ExitCode is 1 or 3 && Names(run.Output + run.Errors, operation, resource))
            return;
        await ward.Ward.SettleAsync();
        string achieved = await prepared.Observe(run);
        Assert.True(
            run.ExitCode == prepared.ExitCode && achieved.Contains(prepared.Expected, StringComparison.Ordinal),
            $"'{prepared.Command}' as {user}{(missing is null ? "" : $" without {missing}")} exits with {run.ExitCode}:\n"
                + $"{run.Output}{run.Errors}\nExpected '{prepared.Expected}' in: {achieved}"
        );
    }

    // A refusal may name the weaker operation that the missing one includes, if a request that needs it comes first.
    private static bool Names(string errors, string operation, string resource)
    {
        string weaker = operation.EndsWith("-configs", StringComparison.Ordinal) ? "describe-?configs" : "describe",
            type = resource.Split(':')[0] is "user" ? "owner" : resource.Split(':')[0].Replace('-', '.');
        return Regex.IsMatch(
            errors,
            $@"\b({operation.Replace("-", "-?")}|{weaker})(,[a-z-]+)?'? (on|for) (it\b|(the |a |each of its )?{type})",
            RegexOptions.IgnoreCase
        );
    }

    private static IEnumerable<string> PathsOf(Command command, string path) =>
        command.Subcommands.Count == 0 ? [path] : command.Subcommands.SelectMany(each => PathsOf(each, $"{path} {each.Name}".TrimStart()));

    private static Dictionary<string, (string, string)[]> ReadTable()
    {
        string section = ManualPage.Read("docs/reference/authorization.md").Split("## ACLs that commands need")[1].Split("\n## ")[0];
        Dictionary<string, (string, string)[]> table = [];
        foreach (
            string[] cells in section
                .Split('\n')
                .Where(static line => line.StartsWith("| `", StringComparison.Ordinal))
                .Select(static line => line.Split('|'))
        )
        {
            foreach (Match command in CommandName().Matches(cells[1]))
                table[command.Value.Replace("`", "").Trim()] =
                [
                    .. from acl in Code().Matches(cells[2])
                    let words = acl.Groups[1].Value.Split(' ')
                    from operation in words[0].Split(',')
                    select (operation, words[1]),
                ];
        }

        table[AbortOfLiveTransaction] = table["transaction abort TOPIC"];
        return table;
    }

    [GeneratedRegex("`[^`]+`( of .*)?")]
    private static partial Regex CommandName();

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex Code();
}
