using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Operations.Health;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Clusters;

/// <summary><c>moldau cluster wait</c>.</summary>
internal static class ClusterWaitCommand
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private static readonly Option<int?> Brokers = new("--brokers")
    {
        Description = "Wait until exactly this many brokers are running, healthy or not.",
        HelpName = "N",
    };

    private static readonly Option<bool> CanStop = new("--can-stop")
    {
        Description =
            "Wait until min.insync.replicas and the KRaft quorum can do without the broker at --bootstrap. Fails at once if that broker or the quorum does not answer.",
    };

    private static readonly Option<double> Limit = new("--limit")
    {
        Description = "When to give up, in seconds.",
        HelpName = "SECONDS",
        DefaultValueFactory = static _ => 600,
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("wait", "Wait until the cluster is healthy, or for another condition. Exits with 1 if the time runs out.")
                {
                    Brokers,
                    CanStop,
                    Limit,
                },
                RunAsync,
                connects: static _ => false
            )
            .WithExamples(
                "moldau cluster wait",
                "moldau cluster wait --brokers 4 --limit 120",
                "moldau cluster wait --can-stop --bootstrap broker1.example:9092"
            );

    private static async Task<int> RunAsync(Session session)
    {
        TimeSpan limit = TimeArgument.Wait(Limit.Name, session.Parsed.GetValue(Limit));
        Func<Task<IReadOnlyList<string>>> findObstacles = ConditionOf(session);
        long begun = session.Time.GetTimestamp();
        string reported = "";
        IReadOnlyList<string> obstacles;
        while ((obstacles = await findObstacles()).Count > 0 && session.Time.GetElapsedTime(begun) < limit)
        {
            if (string.Join("; ", obstacles) is var text && text != reported)
                Console.Error.WriteLine(Terminal.Printable($"waiting: {reported = text}"));
            await Task.Delay(Pause, session.Time, session.Cancellation);
        }

        if (session.Json)
            JsonText.Write(new JsonObject { ["obstacles"] = JsonArrays.Of(obstacles) });
        if (obstacles.Count == 0)
            return ExitCode.Success;
        Terminal.Error($"gave up waiting: {string.Join("; ", obstacles)}");
        return ExitCode.Failure;
    }

    private static Func<Task<IReadOnlyList<string>>> ConditionOf(Session session) =>
        (session.Parsed.GetValue(Brokers), session.Parsed.GetValue(CanStop)) switch
        {
            (not null, true) => throw new UsageException("--brokers and --can-stop cannot be combined"),
            (< 1, _) => throw new UsageException("--brokers: must be greater than 0"),
            (_, true) when session.Options.BootstrapServers.Count != 1 => throw new UsageException(
                "--can-stop needs --bootstrap with the address of one broker"
            ),
            (_, true) => () => FindStopRisksAsync(session),
            ({ } count, _) => () => OrFailureAsync(CountBrokersAsync(session, count)),
            _ => () => OrFailureAsync(FindProblemsAsync(session)),
        };

    // A cluster that is starting does not answer yet.
    private static async Task<IReadOnlyList<string>> OrFailureAsync(Task<IReadOnlyList<string>> obstacles)
    {
        try
        {
            return await obstacles;
        }
        catch (KafkaException failure)
        {
            return [FailureText.Of(failure)];
        }
    }

    private static async Task<IReadOnlyList<string>> FindProblemsAsync(Session session) =>
        (await ClusterStatus.ReadAsync(session)).UnlessInconclusive().Problems;

    private static async Task<IReadOnlyList<string>> CountBrokersAsync(Session session, int count)
    {
        int[] running = [.. (await session.Admin.Cluster.DescribeAsync(session.Cancellation)).Brokers.Select(static each => each.Id)];
        return running.Length == count
            ? []
            : [$"{Numbers.Of(running.Length, "broker")} instead of {count}: {string.Join(", ", running.Order())}"];
    }

    // Failures end the wait: a node that serves nobody, or whose cluster has lost its quorum, must not hold up its own restart.
    private static async Task<IReadOnlyList<string>> FindStopRisksAsync(Session session)
    {
        await session.Client.ConnectAsync(session.Cancellation);
        ClusterStatus status = await ClusterStatus.ReadAsync(session);
        string address = session.Options.BootstrapServers[0];
        BrokerEndpoint[] brokers = [.. status.View.Cluster.Brokers, .. status.View.Cluster.Fenced];
        BrokerEndpoint broker = Array.Find(brokers, each => AddressOf(each).Equals(address, StringComparison.OrdinalIgnoreCase))
            ?? throw new KafkaException(
                ErrorCode.BrokerIdNotRegistered,
                $"no broker advertises {address}; use one of {string.Join(", ", brokers.Select(AddressOf))}"
            );
        return await StopRisks.ConfirmAsync(session, status, broker.Id);
    }

    private static string AddressOf(BrokerEndpoint broker) =>
        broker.Host.Contains(':') ? $"[{broker.Host}]:{broker.Port}" : $"{broker.Host}:{broker.Port}";
}
