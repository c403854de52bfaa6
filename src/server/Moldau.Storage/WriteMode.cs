namespace Moldau.Storage;

/// <summary>Specifies who appends to a log as its leader (docs/design/mirrors-and-tables.md#write-mode).</summary>
public enum WriteMode
{
    /// <summary>Producers and coordinators, whose batches get their offsets here.</summary>
    Clients,

    /// <summary>A mirror, whose batches have their offsets already.</summary>
    Mirror,

    /// <summary>Nothing is copied any more, and the mirror aborts the open transactions. Clients follow.</summary>
    Sealed,
}
