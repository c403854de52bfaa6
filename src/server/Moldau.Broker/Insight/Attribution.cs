using Moldau.Insight;
using Moldau.Security;

namespace Moldau.Broker.Insight;

/// <summary>Names the client in an event.</summary>
internal static class Attribution
{
    /// <summary>Adds client id, user and address. Returns the occurrence.</summary>
    public static Occurrence By(this Occurrence occurrence, Access access, string? clientId) =>
        occurrence
            .With(EventField.Client, clientId ?? "")
            .With(EventField.User, access.Principal.Name)
            .With(EventField.Address, access.Host);
}
