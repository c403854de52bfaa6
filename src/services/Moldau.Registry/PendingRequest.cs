using Moldau.Registry.Rest;

namespace Moldau.Registry;

/// <summary>
/// Represents a request that has no final answer yet. It keeps the results of parsing and comparing, so that handling it again after the topic
/// has changed is cheap. Not thread-safe.
/// </summary>
/// <param name="request">The request.</param>
/// <param name="access">What the sender may do; null: everything.</param>
internal sealed class PendingRequest(RegistryRequest request, IRegistryAccess? access)
{
    // Bounded by the budget of work.
    private readonly Dictionary<object, object> results = [];

    public RegistryRequest Request => request;

    public IRegistryAccess? Access => access;

    /// <summary>Gets whether the request asks for a change, although it may turn out to need none.</summary>
    public bool IsChange => Is(target => RequestPermissions.OperationOf(request.Method, target) is not (null or RegistryOperation.Read));

    /// <summary>Gets whether the request reads a schema by its id, or by the number of its version, as references name it.</summary>
    public bool IsLookupByNumber =>
        request.Method == "GET"
        && Is(static target =>
            target.Path switch
            {
                ["schemas", "ids" or "guids", _, ..] => true,
                ["subjects", _, "versions", var version, .. [] or ["schema"]] => Router.ReadVersion(version) > 0,
                _ => false,
            }
        );

    /// <summary>Returns the result of a computation, which runs only for the first call with its key.</summary>
    /// <param name="key">The name of the computation with all of its inputs, apart from those that are in the request.</param>
    /// <param name="compute">The computation.</param>
    public T Once<T>(object key, Func<T> compute)
        where T : notnull
    {
        if (!results.TryGetValue(key, out object? result))
            results[key] = result = compute();
        return (T)result;
    }

    private bool Is(Func<RequestTarget, bool> matches)
    {
        try
        {
            return matches(new RequestTarget(request.Target));
        }
        catch (RegistryException)
        {
            // Handling the request reports it.
            return false;
        }
    }
}
