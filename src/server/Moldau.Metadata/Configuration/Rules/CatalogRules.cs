using Moldau.Configuration;
using Moldau.Protocol;

namespace Moldau.Metadata.Configuration.Rules;

/// <summary>Checks names and values against the declarations of a catalog.</summary>
internal static class CatalogRules
{
    /// <summary>Returns INVALID_CONFIG for the first unknown name, or else for the first invalid value.</summary>
    public static ApiError Check(ConfigCatalog catalog, IReadOnlyDictionary<string, string> proposed)
    {
        foreach (string name in proposed.Keys)
        {
            if (!catalog.TryGet(name, out _))
                return new ApiError(ErrorCode.InvalidConfig, $"Unknown {catalog.Scope} config name: {name}");
        }

        foreach ((string name, string value) in proposed)
        {
            try
            {
                if (catalog.TryGet(name, out ConfigKey? key))
                    key.Check(value);
            }
            catch (ConfigException e)
            {
                return new ApiError(ErrorCode.InvalidConfig, e.Message);
            }
        }

        return ApiError.None;
    }
}
