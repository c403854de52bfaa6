using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Broker.Node.Auditing;

/// <summary>Records decisions in several audit logs.</summary>
internal sealed class AuditTrails(IAuditTrail[] trails) : IAuditTrail
{
    public void Record(Access caller, AclOperation operation, ResourceType type, string name, bool isAllowed)
    {
        foreach (IAuditTrail trail in trails)
            trail.Record(caller, operation, type, name, isAllowed);
    }
}
