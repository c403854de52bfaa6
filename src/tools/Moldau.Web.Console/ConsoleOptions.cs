using Moldau.Client.Schemas;
using Moldau.Operations.Connectors;
using Moldau.Web.Visitors;

namespace Moldau.Web;

/// <summary>Represents how a web console looks, how long it waits, and where it changes schemas.</summary>
internal sealed record ConsoleOptions
{
    /// <summary>Gets the name of the cluster on every page; empty for none.</summary>
    public string Name { get; init; } = "";

    /// <summary>Gets the colour of the head and the icon: one of <see cref="ConsoleAssets.Colors"/>.</summary>
    public string Color { get; init; } = "gray";

    /// <summary>Gets how long a silent broker may delay a page; null for the time limit of the client's operations.</summary>
    public TimeSpan? Wait { get; init; }

    /// <summary>Gets the Connect cluster whose connectors are shown; null for none. The console disposes it.</summary>
    public ConnectApi? Connect { get; init; }

    /// <summary>Gets a function that returns how a visitor reaches the schema registry; null if there is none.</summary>
    public Func<Visitor, SchemaRegistryOptions>? Registry { get; init; }
}
