using Moldau.Registry.State;

namespace Moldau.Registry.Rest;

/// <summary>
/// Checks the permission that a request needs as a whole. What is in no row is served to everybody who may send requests: lists and ids leave out
/// what the sender may not read.
/// </summary>
internal static class RequestPermissions
{
    /// <exception cref="RegistryException">The sender lacks the permission.</exception>
    public static void Check(RequestScope scope, string method, RequestTarget target)
    {
        if (OperationOf(method, target) is { } operation)
            scope.Check(operation, target.Subject);
    }

    /// <summary>Returns what a request does with the subject of its target; null if that needs no permission.</summary>
    public static RegistryOperation? OperationOf(string method, RequestTarget target) =>
        (method, target.Path) switch
        {
            ("GET", ["subjects", _, ..]) => RegistryOperation.Read,
            // Looks for a schema.
            ("POST", ["subjects", _]) => RegistryOperation.Read,
            ("DELETE", ["subjects", _, ..]) => RegistryOperation.Delete,
            (_, ["subjects", _, ..]) => RegistryOperation.Write,
            (_, ["compatibility", "subjects", _, ..]) => RegistryOperation.Read,
            ("GET", ["config" or "mode", ..]) => RegistryOperation.Read,
            (_, ["config" or "mode", ..]) or ("DELETE", ["contexts", ..]) => RegistryOperation.Configure,
            _ => null,
        };
}
