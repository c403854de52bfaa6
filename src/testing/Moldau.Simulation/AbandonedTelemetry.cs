using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Moldau.Simulation;

/// <summary>
/// The meters and activity sources that the processes of a world create. The runtime keeps each, and with it all that its instruments read,
/// until somebody disposes it, which a killed process never does.
/// </summary>
internal sealed class AbandonedTelemetry : IDisposable
{
    /// <summary>The name of the nodes' meters and sources. Those of the client and the runtime are static: every world uses them.</summary>
    private const string OfNodes = "Moldau.Broker";

    private static readonly MeterListener Meters = ListenToMeters();
    private static readonly ActivityListener Sources = ListenToSources();

    [ThreadStatic]
    private static HashSet<IDisposable>? current;

    /// <summary>Collects from now on, on this thread.</summary>
    public AbandonedTelemetry()
    {
        GC.KeepAlive(Meters);
        GC.KeepAlive(Sources);
        current = [];
    }

    /// <summary>Disposes them. To be called on the thread that began.</summary>
    public void Dispose()
    {
        HashSet<IDisposable> abandoned = current ?? [];
        current = null;
        foreach (IDisposable each in abandoned)
            each.Dispose();
    }

    private static MeterListener ListenToMeters()
    {
        var listener = new MeterListener { InstrumentPublished = static (instrument, _) => Note(instrument.Meter, instrument.Meter.Name) };
        listener.Start();
        return listener;
    }

    private static ActivityListener ListenToSources()
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = static source =>
            {
                Note(source, source.Name);
                return false;
            },
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }

    private static void Note(IDisposable created, string name)
    {
        if (name == OfNodes)
            current?.Add(created);
    }
}
