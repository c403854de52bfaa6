using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Broker.Insight;

/// <summary>Records what the authorizer refuses as events, so that an error of a client can be explained without an audit log.</summary>
internal sealed class RefusalTrail(EventLog events) : IAuditTrail
{
    public void Record(Access caller, AclOperation operation, ResourceType type, string name, bool isAllowed)
    {
        if (isAllowed || !caller.Authorizer.IsReadyFor(caller))
            return;
        // A listing of tokens checks each one. Its id and owner are not for those who may only describe the cluster.
        if (type == ResourceType.DelegationToken || operation == AclOperation.DescribeTokens)
            return;
        events.Add(
            EventCatalog
                .AccessRefused.Of(caller.Principal.Name)
                .With(EventField.Address, caller.Host)
                .With(EventField.Operation, AclText.Of(operation))
                .With(EventField.Resource, AclText.ResourceOf(new AclEntry(type, name, $"{caller.Principal}", operation)))
        );
    }
}
