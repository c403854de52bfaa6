using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Sequences;

/// <summary>A client and a <see cref="SequencedBroker"/> in a simulated world.</summary>
internal sealed class ProducerPlay : IDisposable
{
    public ProducerPlay(ulong seed, int partitions)
    {
        World = new SimulatedWorld(seed);
        Machine = World.AddHost(SequencedBroker.Host);
        Broker = new SequencedBroker(Machine.Start(), partitions);
    }

    public SimulatedWorld World { get; }

    public SimulatedHost Machine { get; }

    public SequencedBroker Broker { get; }

    /// <summary>Creates a client that runs in the world's driver.</summary>
    public KafkaClient Client(IScheduler? scheduler = null, ILoggerFactory? log = null) =>
        new(
            ClientOptions.For($"{SequencedBroker.Host}:{SequencedBroker.Port}") with
            {
                LoggerFactory = log ?? NullLoggerFactory.Instance,
            },
            World.Driver.Transport,
            scheduler ?? World.Driver.Scheduler
        );

    public void Dispose() => World.Dispose();
}
