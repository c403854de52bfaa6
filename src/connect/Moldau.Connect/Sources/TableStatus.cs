namespace Moldau.Connect.Sources;

/// <summary>The states of a table that a source captures.</summary>
public enum TableState
{
    /// <summary>Its topic has its rows, and gets each change.</summary>
    Streaming,

    /// <summary>Its rows are being read, or are about to be.</summary>
    Reading,

    /// <summary>Its topic lacks rows, values or deletes until somebody acts.</summary>
    Incomplete,
}

/// <summary>Represents the state of a table that a source captures.</summary>
/// <param name="name">The name of the table.</param>
/// <param name="state">Its state.</param>
/// <param name="cause">Why it is incomplete or waits, and what to do. It must contain no secret.</param>
public sealed class TableStatus(string name, TableState state, string? cause = null)
{
    /// <summary>Gets the name of the table.</summary>
    public string Name => name;

    /// <summary>Gets its state.</summary>
    public TableState State => state;

    /// <summary>Gets why it is incomplete or waits, and what to do; null if there is nothing to say.</summary>
    public string? Cause => cause;
}
