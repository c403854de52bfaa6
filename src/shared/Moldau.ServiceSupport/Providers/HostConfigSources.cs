namespace Moldau.ServiceSupport.Providers;

/// <summary>Gives configuration providers access to the environment variables and files of this machine.</summary>
internal sealed class HostConfigSources : IConfigSources
{
    public string? Variable(string name) => Environment.GetEnvironmentVariable(name);

    public byte[]? File(string path) => System.IO.File.Exists(path) ? System.IO.File.ReadAllBytes(path) : null;

    public string? RealPath(string path)
    {
        try
        {
            string real = RealPaths.Of(path);
            return Path.Exists(real) ? real : null;
        }
        catch (IOException)
        {
            return null;
        }
    }
}
