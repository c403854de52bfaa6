using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Clients;

/// <summary>
/// The managed client as it ships, on a machine of the simulated world, with the patience that a scenario of half an hour asks for.
/// </summary>
internal static class ManagedClient
{
    /// <summary>Longer than any scenario: within it every record has to be delivered, once.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromHours(1);

    /// <summary>The address of the node in scenarios that have a single one.</summary>
    public static readonly IReadOnlyList<string> OneNode = [$"{SimulatedNode.Name}:{SimulatedNode.Port}"];

    public static KafkaClient On(
        SimulatedProcess process,
        IReadOnlyList<string>? servers = null,
        ILoggerFactory? log = null,
        MessageLie? lie = null
    ) =>
        new(
            new ClientOptions
            {
                BootstrapServers = servers ?? OneNode,
                ClientId = process.Host.Name,
                OperationTimeout = Patience,
                LoggerFactory = log ?? NullLoggerFactory.Instance,
            },
            lie is null ? process.Transport : new LyingTransport(process.Transport, lie),
            process.Scheduler
        );

    /// <summary>
    /// The next records; none after a failure that may pass. One that does not pass comes again, and the scenario does not come to its end:
    /// that is how it is found.
    /// </summary>
    public static async Task<IReadOnlyList<ConsumedRecord>> PollAsync(Consumer consumer, TimeSpan time)
    {
        try
        {
            return await consumer.PollAsync(time);
        }
        catch (KafkaException failure) when (failure.IsRetriable)
        {
            return [];
        }
    }

    /// <summary>Asks until there is an answer, with pauses after failures that may pass.</summary>
    public static async Task<T> AskAsync<T>(SimulatedProcess process, Func<Task<T>> question)
    {
        while (true)
        {
            try
            {
                return await question();
            }
            catch (KafkaException failure) when (failure.IsRetriable)
            {
                await process.Scheduler.Delay(process.Random.Between(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(300)));
            }
        }
    }
}
