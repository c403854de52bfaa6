using System.Text.Json;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Commands;
using Moldau.Hosting.Services;
using Moldau.Operations.Permissions;
using Moldau.Processes;
using Moldau.Starting;

namespace Moldau.Cli.Tests.Permissions;

/// <summary>
/// Runs a cluster with an authorizer, a registry and a backup, and commands against it in this process. Brokers 1 to 3 always run; node 2
/// is also a controller, but no voter; broker 4 belongs to the cluster only while a test needs it.
/// </summary>
public sealed class GuardedWard : IAsyncLifetime
{
    /// <summary>The name of a super user.</summary>
    public const string Administrator = "admin";

    private const int Users = 1000,
        Spare = 4;
    private const string Password = "secret",
        Module = "org.apache.kafka.common.security.plain.PlainLoginModule";

    private readonly int[] ports = [.. Enumerable.Range(0, Spare + 1).Select(static _ => FreePorts.NextPair())];
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-acls-").FullName;
    private int names;
    private MoldauCli? source;

    internal Ward Ward { get; private set; } = null!;

    /// <summary>Gets whether the brokers give no reports, like those of Apache Kafka.</summary>
    internal bool IsKafka { get; init; }

    /// <summary>Gets whether the backup saves new topics at once, which only restores need. That keeps the brokers busy.</summary>
    internal bool SavesOften { get; init; }

    /// <summary>Gets the client of a super user.</summary>
    internal AdminClient Admin => Ward.Client.Admin;

    /// <summary>Gets the address of the controller listener of node 2.</summary>
    internal string SecondController => $"127.0.0.1:{ports[0] + 1}";

    private string Registry => $"http://127.0.0.1:{ports[0]}";

    private static CancellationToken Cancellation => Visit.Cancellation;

    public async ValueTask InitializeAsync()
    {
        Ward = await Ward.StartAsync(
            Spare,
            SettingsOf,
            IsKafka,
            [.. ProgramServices.All.ExceptBy([BuiltInServices.Tables.Name, BuiltInServices.Balancer.Name], static each => each.Name)]
        );
        // Internal topics have no replicas on the broker that comes and goes.
        await DrainSpareAsync();
        await Admin.Groups.DescribeAsync("any", Cancellation);
        await Assert.ThrowsAsync<KafkaException>(() => Admin.Transactions.DescribeAsync("any", Cancellation));
    }

    public async ValueTask DisposeAsync()
    {
        await Ward.DisposeAsync();
        if (source is not null)
            await source.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    /// <summary>Returns the address of another cluster, which is started for the first mirror.</summary>
    internal async Task<string> SourceAsync()
    {
        if (source is null)
            await (source = new MoldauCli()).InitializeAsync();
        return source.Bootstrap;
    }

    /// <summary>Returns a number that no other name has.</summary>
    internal int NextNumber() => ++names;

    /// <summary>Returns the address at which users log in at a broker.</summary>
    internal string AddressOf(int broker) => $"127.0.0.1:{ports[broker]}";

    /// <summary>Returns the options with which a user logs in at the registry.</summary>
    internal string[] RegistryLoginOf(string user) => ["--registry", Registry, "-X", $"basic.auth.user.info={user}:{Password}"];

    internal string PathOf(string file) => Path.Combine(folder, file);

    /// <summary>Returns a new user with some ACLs, each an operation and a resource as for <c>moldau acl add</c>.</summary>
    internal async Task<string> UserWithAsync(IEnumerable<(string Operation, string Resource)> acls)
    {
        string user = $"u{NextNumber()}";
        AclEntry[] entries =
        [
            .. from acl in acls
            let resource = AclArguments.Resource(acl.Resource)
            select new AclEntry(resource.Item1, resource.Item2, $"User:{user}", AclArguments.OperationsOf(acl.Operation).Single())
            {
                Pattern = resource.Item3,
            },
        ];
        if (entries.Length > 0)
            await Admin.Acls.CreateAsync(entries, Cancellation);
        await Ward.SettleAsync();
        return user;
    }

    /// <summary>Runs a command as a super user, and checks that it succeeds.</summary>
    internal async Task<Finished> DoAsync(string command) => (await RunAsync(Administrator, command)).Succeeded();

    /// <summary>Runs a command. One with an input runs as a process, because it uses the standard streams themselves.</summary>
    internal async Task<Finished> RunAsync(string user, string command, string? input = null)
    {
        string[] login = command.StartsWith("schema ", StringComparison.Ordinal)
            ? RegistryLoginOf(user)
            :
            [
                .. command.Contains("--bootstrap", StringComparison.Ordinal) ? Array.Empty<string>() : ["--bootstrap", AddressOf(1)],
                "-X",
                "security.protocol=SASL_PLAINTEXT",
                "-X",
                "sasl.mechanism=PLAIN",
                "-X",
                $"sasl.jaas.config={Module} required username=\"{user}\" password=\"{Password}\";",
            ];
        string[] arguments = [.. command.Split(' '), .. login];
        if (input is not null)
            return await ChildProcess.RunAsync(MoldauCli.Executable, arguments, input, null, TimeSpan.FromMinutes(1), Cancellation);
        (TextWriter output, TextWriter errors) = (Console.Out, Console.Error);
        await using StringWriter written = new(),
            failed = new();
        Console.SetOut(written);
        Console.SetError(failed);
        try
        {
            return new Finished(await MoldauCommands.RunAsync(arguments), $"{written}".ReplaceLineEndings("\n"), $"{failed}");
        }
        finally
        {
            Console.SetOut(output);
            Console.SetError(errors);
        }
    }

    /// <summary>Starts broker 4, without a cordon.</summary>
    internal async Task StartSpareAsync()
    {
        if (!Ward.Nodes.IsRunning(Spare))
            await Ward.Nodes.StartAsync(Spare, Cancellation);
        await DoAsync($"config delete broker cordoned.log.dirs --name {Spare}");
        await Visit.UntilAsync(async () =>
            (await Admin.Cluster.DescribeLogDirsAsync(Spare, Cancellation)).All(static each => !each.IsCordoned)
        );
        await Visit.UntilAsync(() =>
            Task.FromResult(
                Ward.Nodes.Running.All(static node =>
                    node.Context.Metadata.Image.Cluster.Broker(Spare) is { Fenced: false, CordonedDirectories: not { Length: > 0 } }
                )
            )
        );
    }

    /// <summary>Stops broker 4.</summary>
    internal async Task StopSpareAsync()
    {
        await Ward.Nodes.StopAsync(Spare);
        await Ward.SettleAsync();
    }

    /// <summary>Deletes the topics of tests, and removes broker 4 from the cluster.</summary>
    internal async Task CleanUpAsync()
    {
        string[] topics =
        [
            .. (await Admin.Topics.ListAsync(Cancellation)).Select(static each => each.Name).Where(static name => name[0] != '_'),
        ];
        if (topics.Length > 0)
            await Admin.Topics.DeleteAsync(topics, Cancellation);
        if (Ward.Nodes.IsRunning(Spare))
            await StopSpareAsync();
        if ((await Admin.Cluster.DescribeAsync(Cancellation)).Fenced.Count > 0)
            await Admin.Cluster.UnregisterBrokerAsync(Spare, Cancellation);
        await Ward.SettleAsync();
    }

    /// <summary>Waits until a node has written an audit entry that has some fields, and returns it.</summary>
    internal async Task<JsonElement> AuditedAsync(params (string Field, string Value)[] fields)
    {
        string? found = null;
        await Visit.UntilAsync(() =>
        {
            found = Directory
                .GetFiles(folder, "audit-*")
                .SelectMany(static path => File.ReadAllText(path).Split('\n')[..^1])
                .FirstOrDefault(line => fields.All(each => line.Contains($"\"{each.Field}\":\"{each.Value}\"", StringComparison.Ordinal)));
            return Task.FromResult(found is not null);
        });
        return JsonElement.Parse(found!);
    }

    private async Task DrainSpareAsync()
    {
        await Visit.UntilAsync(async () => (await RunAsync(Administrator, "schema list")).ExitCode == 0);
        await DoAsync($"cluster drain {Spare} --yes");
        await CleanUpAsync();
    }

    private string[] SettingsOf(Ward ward, int id) =>
        [
            $"process.roles={(id <= 2 ? "broker,controller" : "broker")}",
            $"listeners=USERS://{AddressOf(id)},PLAINTEXT://{ward.AddressOf(id)}"
                + (id <= 2 ? $",CONTROLLER://{(id == 1 ? ward.Controller : SecondController)}" : ""),
            .. id == 2 ? [$"controller.quorum.bootstrap.servers={ward.Controller}"] : Array.Empty<string>(),
            "listener.security.protocol.map=USERS:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
            "inter.broker.listener.name=PLAINTEXT",
            "listener.name.users.sasl.enabled.mechanisms=PLAIN",
            $"listener.name.users.plain.sasl.jaas.config={Module} required "
                + string.Join(
                    ' ',
                    Enumerable
                        .Range(1, Users)
                        .Select(static i => $"u{i}")
                        .Append(Administrator)
                        .Select(static user => $"user_{user}=\"{Password}\"")
                )
                + ";",
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            $"super.users=User:ANONYMOUS;User:{Administrator}",
            $"moldau.audit.file={PathOf($"audit-{id}")}",
            "moldau.audit.allowed=true",
            "delegation.token.secret.key=key",
            "offsets.topic.replication.factor=1",
            "transaction.state.log.num.partitions=1",
            "transaction.state.log.replication.factor=1",
            "transaction.state.log.min.isr=1",
            "transaction.partition.verification.enable=false",
            "moldau.demotion.enable=false",
            "moldau.durability=pagecache",
            Ward.WithStore,
            "moldau.backup.enable=true",
            $"moldau.backup.age.ms={(SavesOften ? 1000 : 300_000)}",
            .. id == 1 ? [$"moldau.registry.listener={Registry}"] : Array.Empty<string>(),
        ];
}
