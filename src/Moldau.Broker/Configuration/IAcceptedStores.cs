namespace Moldau.Broker.Configuration;

/// <summary>
/// Provides keystores and truststores as the listeners for nodes have accepted them. A certificate that a listener refuses, for example for
/// its name, would lock this node out if it were presented to the others.
/// </summary>
internal interface IAcceptedStores
{
    /// <summary>Returns the accepted content of a file; null if no such listener uses it.</summary>
    byte[]? FileAt(string path);
}
