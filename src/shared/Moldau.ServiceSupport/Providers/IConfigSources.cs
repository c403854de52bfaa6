namespace Moldau.ServiceSupport.Providers;

/// <summary>Represents the environment variables and files that configuration providers (KIP-297) read.</summary>
public interface IConfigSources
{
    /// <summary>Returns the value of an environment variable; null if it is not set.</summary>
    string? Variable(string name);

    /// <summary>Returns the content of a regular file; null if it does not exist.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    byte[]? File(string path);

    /// <summary>Returns the path of a file or directory with all links resolved; null if it does not exist.</summary>
    string? RealPath(string path);
}
