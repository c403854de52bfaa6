using Microsoft.Extensions.Logging;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Configuration;

/// <summary>
/// Builds metadata images with unvalidated configurations, as another program or version may have stored them, and collects the log
/// messages.
/// </summary>
internal sealed class StoredConfigs : ILogger
{
    private static readonly Uuid Incarnation = new(1, 2);
    private MetadataImage image = MetadataImage.Empty;

    /// <summary>Gets the logged messages.</summary>
    public List<string> Lines { get; } = [];

    public static Uuid Run => Incarnation;

    /// <summary>Stores values and returns the delta and the new image. The first call also registers the broker.</summary>
    public (MetadataDelta Delta, MetadataImage Image) Store(params (ConfigResource Resource, string Name, string? Value)[] values)
    {
        var delta = new MetadataDelta(image);
        if (image.Cluster.Broker(1) is null)
            delta.Replay(new RegisterBrokerRecord { BrokerId = 1, IncarnationId = Incarnation });
        foreach ((ConfigResource resource, string name, string? value) in values)
        {
            delta.Replay(
                new ConfigRecord
                {
                    ResourceType = (sbyte)resource.Type,
                    ResourceName = resource.Name,
                    Name = name,
                    Value = value,
                }
            );
        }

        image = delta.Apply(MetadataProvenance.Empty);
        return (delta, image);
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    ) => Lines.Add(formatter(state, exception));
}
