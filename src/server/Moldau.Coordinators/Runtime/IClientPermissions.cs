namespace Moldau.Coordinators.Runtime;

/// <summary>
/// Represents what the sender of a request may do. Each call asks for the current permissions, so that a shard can keep the object for as
/// long as it serves the client.
/// </summary>
public interface IClientPermissions
{
    /// <summary>Returns whether the client may see a topic.</summary>
    bool MayDescribe(string topic);
}
