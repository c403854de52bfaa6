using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Runs;

namespace Moldau.Load.Compare.Cells;

/// <summary>One comparison.</summary>
internal abstract class Cell(string name, string what, IReadOnlyList<Figure> figures)
{
    /// <summary>How it is chosen on the command line.</summary>
    public string Name { get; } = name;

    /// <summary>What it does, for the report.</summary>
    public string What { get; } = what;

    public IReadOnlyList<Figure> Figures { get; } = figures;

    /// <summary>Whether it runs when nothing is chosen.</summary>
    public virtual bool IsDefault => true;

    /// <summary>Whether stock clients make its load, and not the replayer.</summary>
    public virtual bool HasStockClients => false;

    /// <summary>The flush tier in which it runs.</summary>
    public abstract FlushTier Tier { get; }

    /// <summary>Whether Apache Kafka has to run it too.</summary>
    public virtual bool NeedsPeer => true;
}

/// <summary>Puts a load on a broker for one round of its warm-up.</summary>
internal delegate Task WarmupLoad(BrokerUnderTest broker, CellScale scale);

/// <summary>A cell that shares one running and warm broker with others of its tier.</summary>
internal abstract class ServedCell(string name, string what, FlushTier tier, IReadOnlyList<Figure> figures) : Cell(name, what, figures)
{
    public override FlushTier Tier => tier;

    /// <summary>How many nodes the broker has.</summary>
    public int Nodes { get; init; } = 1;

    /// <summary>Gets whether the nodes use TLS.</summary>
    public virtual bool IsEncrypted => false;

    /// <summary>Gets whether the broker has one core and the driver the others, so that the broker is the bottleneck.</summary>
    public bool IsOnOneCore { get; init; }

    /// <summary>Gets the settings of a broker that the cell has to itself; null if it shares one.</summary>
    public virtual IReadOnlyDictionary<string, string>? OwnBroker => null;

    public BrokerKind Kind => new(Tier, Nodes, IsEncrypted, IsOnOneCore, OwnBroker is null ? null : Name);

    /// <summary>Gets the load that makes a broker compile what the cell needs. Equal loads of several cells run once.</summary>
    /// <remarks>On one core, .NET begins to compile only after many seconds, so short rounds would look like those of a warm broker.</remarks>
    public virtual WarmupLoad WarmUp => IsOnOneCore ? MeasureAsync : Warmup.ReplayAsync;

    // Each further kind of broker takes long to start and to warm up.
    public override bool IsDefault => Nodes == 1 && !IsOnOneCore && OwnBroker is null;

    /// <returns>A value for each of its figures; the last ones, which say what a bare loop needs, may be missing beside Apache
    /// Kafka.</returns>
    public abstract Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale);
}

/// <summary>A cell about starts, ends and idleness, which has its broker to itself.</summary>
internal abstract class LifeCell(string name, string what, IReadOnlyList<Figure> figures) : Cell(name, what, figures)
{
    public override FlushTier Tier => FlushTier.PageCache;

    /// <returns>A value for each of its figures.</returns>
    public abstract Task<double[]> MeasureAsync(Contender contender, CellScale scale);
}
