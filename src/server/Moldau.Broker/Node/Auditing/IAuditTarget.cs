using Moldau.Security;

namespace Moldau.Broker.Node.Auditing;

/// <summary>Represents where an <see cref="AuditLog"/> is written. Called by one loop.</summary>
internal interface IAuditTarget
{
    /// <summary>Returns whether a resource is the target itself.</summary>
    bool IsWithin(ResourceType type, string name);

    /// <summary>
    /// Writes records. Returns false if that is impossible. A target that may recover waits for it, while the queue keeps or counts what
    /// follows.
    /// </summary>
    /// <param name="entries">The records.</param>
    /// <param name="missing">The number of records that are missing before them.</param>
    Task<bool> TryWriteAsync(IReadOnlyList<AuditEntry> entries, int missing);

    /// <summary>Makes the target wait no longer. Any thread.</summary>
    void Close();
}
