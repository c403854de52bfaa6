using Moldau.Broker.Node.Auditing;
using Moldau.Runtime;

namespace Moldau.Broker.Node.Parts;

/// <summary>
/// Completes the audit log of a stopping node. Stops before the listeners and the partitions, because the topic of the audit log may be on
/// this node.
/// </summary>
internal sealed class AuditPart(NodeContext node) : NodePart
{
    /// <summary>How long a stopping node tries to write the rest of the audit log.</summary>
    private static readonly TimeSpan AuditStopTime = TimeSpan.FromSeconds(2);

    public override async Task StopAsync(bool clean)
    {
        if (!clean)
            return;
        foreach (AuditLog audit in node.Audits)
            await audit.Idle.EndsWithinAsync(AuditStopTime, node.Scheduler);
    }
}
