using System.Net;
using System.Text.RegularExpressions;
using Moldau.Broker;
using Moldau.Broker.Node.Parts;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Client.Producing;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Cli.Tests.Permissions;

/// <summary>Represents a prepared run of a command.</summary>
/// <param name="Command">The command line.</param>
/// <param name="Observe">Returns what the run has achieved, besides its exit code.</param>
/// <param name="Expected">A part of what a super user achieves.</param>
internal sealed record CommandRun(string Command, Func<Finished, Task<string>> Observe, string Expected)
{
    /// <summary>Gets the exit code of a super user.</summary>
    public int ExitCode { get; init; }

    /// <summary>Gets the standard input; null if the command reads none.</summary>
    public string? Input { get; init; }
}

/// <summary>Prepares one run of a command on resources of its own.</summary>
internal sealed class CommandTrial(GuardedWard ward) : IAsyncDisposable
{
    private readonly int number = ward.NextNumber();
    private readonly List<IAsyncDisposable> clients = [];

    public string Topic => $"topic{number}";

    public string Group => $"group{number}";

    /// <summary>Gets the name of a transactional id, a user or another topic.</summary>
    public string Other => $"other{number}";

    private static CancellationToken Cancellation => Visit.Cancellation;

    private TopicPartition First => new(Topic, 0);

    /// <summary>Returns a resource in the manual's table with the names of this trial.</summary>
    public string Resolve(string resource) =>
        resource.Replace("TOPIC", Topic).Replace("GROUP", Group).Replace("TARGET", Other).Replace("USER", Other).Replace("ID", Other);

    /// <summary>Prepares a command as the manual's table names it.</summary>
    public async Task<CommandRun> PrepareAsync(string command) =>
        await (
            command.Split(' ')[0] switch
            {
                "produce" or "consume" or "topic" => OfTopicsAsync(command),
                _ when command.Contains("mirror", StringComparison.Ordinal) => OfMirrorsAsync(command),
                "apply" => OfFilesAsync(command),
                "group" => OfGroupsAsync(command),
                "dlq" => OfDeadLettersAsync(),
                "transaction" => OfTransactionsAsync(command),
                "cluster" => OfClusterAsync(command),
                "config" => OfConfigsAsync(command),
                "schema" => OfSchemasAsync(command),
                "table" => OfTablesAsync(command),
                _ => OfUsersAsync(command),
            }
        );

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable client in clients)
            await client.DisposeAsync();
    }

    private async Task<CommandRun> OfTopicsAsync(string command)
    {
        string settings = $"config describe topic --name {Topic}";
        if (command == "topic create TOPIC")
            return Shown($"topic create {Topic}", "topic list", Topic);
        await CreateAsync(
            [
                [1, 2],
            ],
            ("retention.ms", "7654321")
        );
        await WriteAsync();
        switch (command)
        {
            case "produce TOPIC":
                return new($"produce {Topic}", _ => OffsetAsync(Topic, OffsetSpec.Latest), "offset 3") { Input = "x\n" };
            case "consume TOPIC --group GROUP":
                return Shown($"consume {Topic} --group {Group} --from beginning --max 2", $"group export {Group}", ",0,2") with
                {
                    Input = "",
                };
            case "topic alter TOPIC --partitions N":
                return new($"topic alter {Topic} --partitions 2", async _ => $"{(await PartitionsAsync()).Count}", "2");
            case "topic alter TOPIC --config KEY=VALUE":
                return Shown($"topic alter {Topic} --config retention.ms=1234567", settings, "1234567");
            case "topic delete TOPIC":
                return Gone($"topic delete {Topic}", "topic list", Topic);
            case "topic trim TOPIC":
                return new($"topic trim {Topic} --before end", _ => OffsetAsync(Topic, OffsetSpec.Earliest), "offset 2");
            case "topic copy TOPIC TARGET":
                return Shown($"topic copy {Topic} {Other}", $"config describe topic --name {Other}", "7654321");
            case "topic move TOPIC":
                return new($"topic move {Topic} --replicas 2,1", _ => PlacementAsync(), "replicas 2,1");
            case "topic alter TOPIC --replication-factor N":
                return new($"topic alter {Topic} --replication-factor 3", async _ => $"{(await PartitionsAsync())[0].Isr.Count}", "3");
            case "topic elect TOPIC":
                await ward.DoAsync($"topic move {Topic} --replicas 2,1");
                return new($"topic elect {Topic}", _ => PlacementAsync(), "leader 2");
            case "topic accept-gap TOPIC":
                return Printed($"topic accept-gap {Topic} --yes", "No damaged records");
            case "topic accept-gap TOPIC --backup":
                return Printed($"topic accept-gap {Topic} --backup --yes", "The backup has no records there");
            case "topic restore TOPIC" or "topic restore TOPIC --as TARGET":
                await Visit.UntilAsync(() => Task.FromResult(ward.Ward.Nodes.Running.All(IsSaved)));
                await ward.DoAsync($"topic delete {Topic}");
                await Visit.UntilAsync(async () =>
                    (await ward.RunAsync(GuardedWard.Administrator, $"topic restore {Topic} --dry-run")).ExitCode == 0
                );
                return new(Resolve(command), _ => OffsetAsync(command.Contains("--as") ? Other : Topic, OffsetSpec.Latest), "offset 2");
            case "topic elect --unclean":
                // A replica that is added to a partition without a leader is not in sync.
                await ward.StartSpareAsync();
                await ward.Ward.CreateAsync(
                    Other,
                    [
                        [4],
                    ]
                );
                await ward.StopSpareAsync();
                var targets = new Dictionary<TopicPartition, IReadOnlyList<int>?> { [new(Other, 0)] = [4, 3] };
                await ward.Admin.Replicas.ReassignAsync(targets, cancellation: Cancellation);
                return Printed(command, $"elected {Other}-0");
            case "topic elect --unclean --dry-run":
                return Printed(command, $"would elect {await HoldAsync([4])}-0");
            default:
                throw Unknown(command);
        }
    }

    private async Task<CommandRun> OfFilesAsync(string command)
    {
        string value = $"{50_000 + number}",
            apply = $"apply -f {ward.PathOf(Topic)} --yes";
        await CreateAsync([
            [1],
        ]);
        await File.WriteAllTextAsync(ward.PathOf($"{Other}.txt"), "password", Cancellation);
        if (command == "apply of tables")
            await CreateFirstTableAsync();
        (string options, string file, string[] readings, string expected) = command switch
        {
            "apply of topics" => (
                "",
                $"topics:\n  {Topic}: {{partitions: 2, configs: {{segment.ms: {value}}}}}\n  {Topic}-new: {{partitions: 1}}",
                (string[])["topic list", $"config describe topic --name {Topic}"],
                $"{Topic}\t2.*{Topic}-new.*{value}"
            ),
            "apply of users, ACLs and roles" => (
                "",
                $"users:\n  {Other}: {{password: {{file: {Other}.txt}}}}\nroles:\n  {Group}: [{Other}]\n"
                    + $"acls:\n  - {{principal: {Other}, allow: read, resource: 'topic:{Topic}'}}",
                ["user list", "role list", "acl list"],
                $"{Other}.*{Group}.*{Topic}\\b"
            ),
            "apply of quotas and broker configs" => (
                "",
                $"quotas:\n  - {{user: {Other}, producer_byte_rate: 1000}}\nconfigs:\n  cluster: {{log.cleaner.backoff.ms: {value}}}",
                ["quota list", "config describe cluster"],
                $"{Other}.*{value}"
            ),
            "apply of group configs" => (
                "",
                $"configs:\n  groups:\n    {Group}: {{consumer.session.timeout.ms: {value}}}",
                [$"config describe group --name {Group}"],
                value
            ),
            "apply of schemas" => (
                $" {string.Join(' ', ward.RegistryLoginOf(CommandAclTests.Caller))}",
                $"schemas:\n  {Topic}-value:\n    compatibility: full\n    versions: [{{type: avro, schema: '\"string\"'}}]",
                ["schema list", $"schema level {Topic}-value"],
                $"{Topic}-value.*full"
            ),
            "apply of tables" => ("", $"tables:\n  {Topic}: {{to: '{ward.PathOf(Group)}'}}", ["table list"], $"{Topic}\\b"),
            "apply --prune --scope topic:TOPIC*" => (
                Resolve(command)["apply".Length..],
                "topics: {}",
                ["topic list"],
                $"^(?!.*{Topic}\\b)"
            ),
            _ => throw Unknown(command),
        };
        await File.WriteAllTextAsync(ward.PathOf(Topic), file, Cancellation);
        return new(
            apply + options,
            async _ =>
            {
                string read = "";
                foreach (string reading in readings)
                    read += await ReadAsync(reading);
                return Regex.IsMatch(read, expected, RegexOptions.Singleline) ? "is applied" : read;
            },
            "is applied"
        );
    }

    private async Task<CommandRun> OfDeadLettersAsync()
    {
        await CreateAsync([
            [1],
        ]);
        await ward.Ward.CreateAsync(
            Other,
            [
                [1],
            ]
        );
        RecordHeader[] origin = [RecordHeader.FromText("__dlq.errors.topic", Other)];
        await Application.WriteAsync(ward.Ward.Client, 1, _ => new ProducerRecord(Topic, "job"u8.ToArray()) { Headers = origin });
        return Shown($"dlq redrive {Topic} --origin {Other}", $"dlq show {Topic}", "sent back at");
    }

    private async Task<CommandRun> OfGroupsAsync(string command)
    {
        string export = $"group export {Group}";
        await CreateAsync([
            [1],
        ]);
        await WriteAsync();
        await ward.Admin.Groups.AlterOffsetsAsync(Group, [new CommittedOffset(First, 1)], Cancellation);
        switch (command)
        {
            case "group reset GROUP":
                return Shown($"group reset {Group} --to end", export, $"{Topic},0,2");
            case "group export GROUP":
                return Printed(export, $"{Topic},0,1");
            case "group forget GROUP --topic TOPIC":
                return Gone($"group forget {Group} --topic {Topic}", export, Topic);
            case "group delete GROUP":
                return Gone($"group delete {Group}", "group list", Group);
            case "group remove-member GROUP":
                var join = new JoinGroupRequest
                {
                    GroupId = Group,
                    SessionTimeoutMs = 60_000,
                    RebalanceTimeoutMs = 60_000,
                    GroupInstanceId = Other,
                    ProtocolType = "test",
                    Protocols = [new() { Name = "any" }],
                };
                int coordinator = (await ward.Admin.Groups.DescribeAsync(Group, Cancellation)).Coordinator;
                Assert.Equal(0, (await (await ConnectAsync(coordinator)).SendAsync(join, cancellation: Cancellation)).ErrorCode);
                return Gone($"group remove-member {Group} --all", $"group members {Group}", Other);
            default:
                throw Unknown(command);
        }
    }

    // Partition 0 has a transaction that its coordinator knows, and partition 1 one that hangs.
    private async Task<CommandRun> OfTransactionsAsync(string command)
    {
        await CreateAsync([
            [1],
            [1],
        ]);
        var producer = new Producer(ward.Ward.Client, new ProducerOptions { TransactionalId = Other });
        clients.Add(producer);
        Transaction transaction = await producer.BeginTransactionAsync(cancellation: Cancellation);
        await transaction.ProduceAsync(new ProducerRecord(Topic, "x"u8.ToArray()) { Partition = 0 }, Cancellation);
        await HangAsync(partition: 1);
        return command switch
        {
            "transaction terminate ID" => Gone($"transaction terminate {Other}", $"transaction describe {Other}", "Ongoing"),
            "transaction find-hanging" => new(
                $"{command} --idle 0",
                run => Task.FromResult($"[{string.Join(' ', Regex.Matches(run.Output, $@"(?<=^{Topic}\t)\d+", RegexOptions.Multiline))}]"),
                "[1]"
            ),
            "transaction abort TOPIC" => Gone(
                $"transaction abort {Topic} --partition 1 --start-offset 0",
                "transaction find-hanging --idle 0",
                Topic
            ),
            CommandAclTests.AbortOfLiveTransaction => Printed($"transaction abort {Topic} --start-offset 0", "does not hang") with
            {
                ExitCode = 1,
            },
            _ => throw Unknown(command),
        };
    }

    private async Task<CommandRun> OfClusterAsync(string command)
    {
        const string Voters = "cluster voters";
        string addVoter = $"cluster voters add 2 --address {ward.SecondController}";
        switch (command)
        {
            case "cluster wait --can-stop":
                return Printed($"{command} --limit 0.001 --bootstrap {ward.AddressOf(3)}", $"such as {await HoldAsync([2, 3, 4])}-0") with
                {
                    ExitCode = 1,
                };
            case "cluster status":
                await HoldAsync([4]);
                await ward.RunAsync(GuardedWard.Administrator, "cluster unregister 4");
                return Printed(command, "broker 4 has replicas, but is not registered") with { ExitCode = 1 };
            case "cluster wait":
                await CreateAsync([
                    [1],
                ]);
                return Printed($"{command} --limit 30", "");
            case "cluster unregister --above":
                await HoldAsync([4]);
                return Printed($"{command} 3", "drain it first") with { ExitCode = 1 };
            case "cluster unregister":
                await ward.StartSpareAsync();
                await ward.StopSpareAsync();
                await ward.DoAsync("acl add CN=node4 describe cluster");
                return Gone($"{command} 4", "cluster status", "broker 4 is down");
            case "cluster unregister --controller":
                if ((await ReadAsync(Voters)).Contains(ward.SecondController))
                    await ward.DoAsync("cluster voters remove 2");
                await Visit.UntilAsync(() =>
                    Task.FromResult(
                        ward.Ward.Nodes.Running.All(static node => node.Context.Metadata.Image.Cluster.Controllers.ContainsKey(2))
                    )
                );
                return Printed($"{command} 2", "node 2 is running");
            case "cluster drain" or "cluster drain --throttle" or "cluster drain --above":
                await ward.StartSpareAsync();
                await CreateAsync([
                    [4],
                ]);
                bool isAbove = command.EndsWith("--above", StringComparison.Ordinal);
                return new(
                    $"{command} {(isAbove ? "3" : command == "cluster drain" ? "4" : "1G 4")} --yes",
                    async _ =>
                    {
                        string configs = await ReadAsync("config describe broker --name 4");
                        bool stays = (await PartitionsAsync())[0].Replicas.Contains(4);
                        return $"{stays} {configs.Contains("cordoned.log.dirs")} {configs.Contains("throttled")}";
                    },
                    $"False {isAbove} False"
                );
            case "cluster rebalance" or "cluster rebalance --throttle":
                await CreateAsync([.. Enumerable.Repeat<int[]>([1], 12)]);
                return new(
                    $"{command}{(command == "cluster rebalance" ? "" : " 1G")} --yes",
                    async _ => $"{(await PartitionsAsync()).Any(static each => each.Replicas[0] != 1)}",
                    "True"
                );
            case "cluster drain --leaders-only":
                string held = await HoldAsync([2, 3, 4]);
                await CreateAsync([
                    [3, 1],
                ]);
                return new(
                    $"{command} 3 --yes",
                    async run =>
                        $"{await PlacementAsync()}: {run.Output.Contains("can be stopped")} {run.Errors.Contains($"such as {held}-0")}",
                    "leader 1, replicas 1,3: False True"
                );
            case "cluster rebalance --leaders-only":
                await CreateAsync([.. Enumerable.Repeat<int[]>([1, 2, 3], 12)]);
                return new($"{command} --yes", async _ => $"{(await PartitionsAsync()).Any(static each => each.LeaderId != 1)}", "True");
            case "cluster rebalance --cancel":
                await CreateAsync(
                    [
                        [1],
                    ],
                    ("leader.replication.throttled.replicas", "*")
                );
                return Gone(command, $"config describe topic --name {Topic}", "throttled");
            case "cluster voters add" or "cluster voters remove":
                bool isAdd = command.EndsWith("add", StringComparison.Ordinal);
                await ward.DoAsync("cluster set-feature kraft.version=1");
                await ward.Ward.SettleAsync();
                if ((await ReadAsync(Voters)).Contains(ward.SecondController) == isAdd)
                    await ward.DoAsync(isAdd ? "cluster voters remove 2" : addVoter);
                return isAdd ? Shown(addVoter, Voters, ward.SecondController) : Gone($"{command} 2", Voters, ward.SecondController);
            case "cluster set-feature":
                return Printed($"{command} kraft.version=1", "kraft.version");
            case "cluster scrub":
                return Printed($"{command} --rate unlimited --no-wait", "");
            default:
                throw Unknown(command);
        }
    }

    private async Task<CommandRun> OfConfigsAsync(string command)
    {
        await CreateAsync([
            [1],
        ]);
        string[] words = command.Split(' ');
        (string key, string name) = words[2] switch
        {
            "topic" => ("retention.ms", $" --name {Topic}"),
            "group" => ("consumer.session.timeout.ms", $" --name {Group}"),
            "broker" => ("log.cleaner.backoff.ms", " --name 1"),
            _ => ("log.cleaner.backoff.ms", ""),
        };
        string value = $"{50_000 + number}",
            set = $"config set {words[2]} {key}={value}{name}",
            describe = $"config describe {words[2]}{name}";
        if (words[1] == "set")
            return Shown(set, describe, value);
        await ward.DoAsync(set);
        return Gone($"{command} {key}{name}", describe, value);
    }

    private async Task<CommandRun> OfSchemasAsync(string command)
    {
        string subject = $"{Topic}-value",
            file = ward.PathOf($"{Topic}.avsc"),
            register = $"schema register {subject} {file}";
        await File.WriteAllTextAsync(file, "\"string\"", Cancellation);
        if (command == "schema register TOPIC-value")
            return Shown(register, "schema list", subject);
        await ward.DoAsync(register);
        return command switch
        {
            "schema check --subject TOPIC-value" => Printed($"schema check {file} --subject {subject}", "compatible"),
            "schema delete TOPIC-value" => Gone($"schema delete {subject}", "schema list", subject),
            "schema level TOPIC-value --set LEVEL" => Shown($"schema level {subject} --set full", $"schema level {subject}", "full"),
            _ => throw Unknown(command),
        };
    }

    private async Task<CommandRun> OfTablesAsync(string command)
    {
        string describe = $"table describe {Topic}";
        await CreateAsync([
            [1],
        ]);
        await CreateFirstTableAsync();
        if (command == "table create TOPIC")
            return Shown(TableOf(Topic), "table list", Topic);
        await ward.DoAsync(TableOf(Topic));
        if (command == "table resume")
            await ward.DoAsync($"table pause {Topic}");
        return command switch
        {
            "table alter" => Shown($"{command} {Topic} --owner {CommandAclTests.Caller}", describe, "alter by"),
            "table alter --owner USER" => Shown($"table alter {Topic} --owner {Other}", describe, Other),
            "table retry" => Printed($"{command} {Topic} --wait 0", "requested a retry"),
            "table pause" => Shown($"{command} {Topic}", describe, "paused"),
            "table resume" => Gone($"{command} {Topic}", describe, "paused"),
            "table delete" => Gone($"{command} {Topic}", "table list", Topic),
            _ => throw Unknown(command),
        };
    }

    private Task<CommandRun> OfMirrorsAsync(string command)
    {
        var mirror = new MirrorTrial(ward, Other, Topic);
        clients.Add(mirror);
        return mirror.PrepareAsync(command);
    }

    private string TableOf(string topic) =>
        $"table create {topic} --to {ward.PathOf(topic)} --key-format bytes --value-format bytes --wait 0";

    // It creates the topics of all.
    private async Task CreateFirstTableAsync()
    {
        if ((await ward.Admin.Topics.ListAsync(Cancellation)).Any(static each => each.Name == "_moldau_tables"))
            return;
        await ward.DoAsync($"topic create {Other}");
        await ward.Ward.SettleAsync();
        await ward.DoAsync(TableOf(Other));
    }

    private async Task<CommandRun> OfUsersAsync(string command)
    {
        string acl = $"acl add {Other} read topic:{Topic}",
            quota = $"quota set producer_byte_rate=1M --user {Other}",
            role = $"role assign {Group} {Other}";
        switch (command)
        {
            case "acl add":
                return Shown(acl, "acl list", $"User:{Other}");
            case "acl delete":
                await ward.DoAsync(acl);
                return Gone($"acl delete --user {Other}", "acl list", $"User:{Other}");
            case "role assign":
                return Shown(role, "role list", Other);
            case "role remove":
                await ward.DoAsync(role);
                return Gone($"role remove {Group} {Other}", "role list", Other);
            case "quota set":
                return Shown(quota, "quota list", Other);
            case "quota delete":
                await ward.DoAsync(quota);
                return Gone($"quota delete --user {Other}", "quota list", Other);
            case "user add":
                return Shown($"user add {Other}", "user list", Other) with { Input = "password\n" };
            case "user delete" or "user delete --permissions":
                await ward.Admin.ScramUsers.SetAsync(Other, "password", cancellation: Cancellation);
                await ward.DoAsync(quota);
                return Gone($"{command} {Other}", command == "user delete" ? "user list" : "quota list", Other);
            case "token create --owner USER":
                return Shown($"token create --owner {Other}", "token list", Other);
            default:
                throw Unknown(command);
        }
    }

    private static CommandRun Printed(string command, string text) =>
        new(command, static run => Task.FromResult(run.Output + run.Errors), text);

    private CommandRun Shown(string command, string reading, string text) => new(command, _ => ReadAsync(reading), text);

    private CommandRun Gone(string command, string reading, string text) =>
        new(command, async _ => await ReadAsync(reading) is var read && read.Contains(text) ? read : "is gone", "is gone");

    private async Task<string> ReadAsync(string command) => (await ward.RunAsync(GuardedWard.Administrator, command)).Output;

    private Task CreateAsync(int[][] replicas, params (string, string)[] configs) => ward.Ward.CreateAsync(Topic, replicas, configs);

    private Task WriteAsync() => Application.WriteAsync(ward.Ward.Client, 2, _ => new ProducerRecord(Topic, "x"u8.ToArray()));

    // Leaves a topic with a replica on broker 4, which is stopped, for all trials of a command. Returns its name.
    private async Task<string> HoldAsync(int[] replicas)
    {
        const string Held = "held";
        if ((await ward.Admin.Topics.ListAsync(Cancellation)).Any(static each => each.Name == Held))
            return Held;
        await ward.StartSpareAsync();
        await ward.Ward.CreateAsync(Held, [replicas], ("min.insync.replicas", "2"));
        await ward.StopSpareAsync();
        return Held;
    }

    private async Task<IReadOnlyList<PartitionMetadata>> PartitionsAsync() =>
        (await ward.Admin.Topics.DescribeAsync([Topic], Cancellation))[0].Partitions;

    private async Task<string> PlacementAsync() =>
        string.Join(
            ' ',
            (await PartitionsAsync()).Select(static each => $"leader {each.LeaderId}, replicas {string.Join(',', each.Replicas)}")
        );

    private async Task<string> OffsetAsync(string topic, OffsetSpec spec) =>
        (await ward.Admin.Topics.DescribeAsync([topic], Cancellation))[0].Error != ErrorCode.None
            ? "no topic"
            : $"offset {(await ward.Admin.Partitions.ListOffsetsAsync([new(topic, 0)], spec, cancellation: Cancellation))[0].Offset}";

    private bool IsSaved(BrokerNode node) => node.Part<BackupPart>().Backup.State.Metadata?.Topics.Any(each => each.Name == Topic) == true;

    // Writes a record of a transaction that no coordinator knows, which brokers accept without its verification.
    private async Task HangAsync(int partition)
    {
        using var batch = new RecordBatchBuilder(
            new RecordBatchOptions
            {
                ProducerId = new ProducerId(1_000_000 + number),
                ProducerEpoch = 0,
                BaseSequence = 0,
                IsTransactional = true,
            }
        );
        batch.Append(DateTimeOffset.UtcNow.AddMinutes(-1).ToUnixTimeMilliseconds(), "k"u8.ToArray(), "v"u8.ToArray());
        var request = new ProduceRequest
        {
            TransactionalId = "unknown",
            Acks = -1,
            TimeoutMs = 60_000,
            TopicData =
            [
                new() { Name = Topic, PartitionData = [new() { Index = partition, Records = new RecordBytes(batch.BuildArray()) }] },
            ],
        };
        // Later versions add the partition to the transaction.
        ProduceResponse response = await (await ConnectAsync(1)).SendAsync(request, version: 9, cancellation: Cancellation);
        Assert.Equal(0, response.Responses[0].PartitionResponses[0].ErrorCode);
    }

    private async Task<KafkaConnection> ConnectAsync(int broker)
    {
        string address = ward.Ward.AddressOf(broker);
        KafkaConnection connection = await KafkaConnection.OpenAsync(
            new SocketTransport(),
            ward.Ward.Client.Scheduler,
            "127.0.0.1",
            IPEndPoint.Parse(address).Port,
            ClientOptions.For(address),
            Cancellation
        );
        clients.Add(connection);
        return connection;
    }

    private static InvalidOperationException Unknown(string command) => new($"the manual lists '{command}', which has no trial");
}
