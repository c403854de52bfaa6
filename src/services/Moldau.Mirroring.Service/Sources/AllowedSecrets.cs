using Moldau.Configuration;
using Moldau.Encodings;
using Moldau.ServiceSupport.Providers;

namespace Moldau.Mirroring.Service.Sources;

/// <summary>
/// Reads the environment variables and files that <c>moldau.mirror.secrets</c> allows. A refusal is an <see cref="IOException"/>, which
/// quotes no content and does not tell whether something forbidden exists.
/// </summary>
/// <param name="entries">Absolute directories, <c>env:NAME</c> and <c>env:PREFIX*</c>.</param>
internal sealed class AllowedSecrets(IReadOnlyList<string> entries)
{
    public const string Key = "moldau.mirror.secrets";

    private const int FileBytesMax = 1 << 20;

    /// <summary>Returns the secret. As in <c>moldau apply</c>, the line end of a file is no part of it.</summary>
    public string Read(SecretReference reference)
    {
        string secret =
            reference.Variable is { } name ? ReadVariable(name)
            : reference.Key is { } key ? ReadProperty(reference.Path!, key)
            : ReadText(reference.Path!).TrimEnd('\r', '\n');
        return secret.Length > 0 ? secret : throw new IOException($"{reference.Variable ?? reference.Key ?? reference.Path} is empty");
    }

    /// <summary>Returns the content of a file.</summary>
    public byte[] ReadFile(string path)
    {
        if (!Path.IsPathFullyQualified(path) || path.Contains('\0', StringComparison.Ordinal))
            throw new IOException($"{path} is not an absolute path");
        // Kubernetes mounts each secret as a link into a directory that is a link too.
        var file = new FileInfo(RealPaths.Of(path));
        if (!entries.Where(Path.IsPathFullyQualified).Any(each => RealPaths.IsWithin(file.FullName, RealPaths.Of(each))))
            throw new IOException($"{Key} does not allow {path}");
        // Pipes and devices, which could block or never end, have no length.
        if (!file.Exists || file.Length is 0 or > FileBytesMax)
            throw new IOException(file.Exists ? $"{path} is empty, or has more than {FileBytesMax} bytes" : $"there is no file {path}");
        using FileStream stream = file.Open(FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        byte[] content = new byte[file.Length];
        stream.ReadExactly(content);
        return content;
    }

    private string ReadVariable(string name)
    {
        string wanted = $"env:{name}";
        if (!entries.Any(each => each is [.. var prefix, '*'] ? wanted.StartsWith(prefix, StringComparison.Ordinal) : each == wanted))
            throw new IOException($"{Key} does not allow {wanted}");
        return Environment.GetEnvironmentVariable(name) ?? throw new IOException($"the environment variable {name} is not set");
    }

    private string ReadText(string path)
    {
        string text = UnicodeText.Decode(ReadFile(path));
        return UnicodeText.FindProblem(text) is { } problem ? throw new IOException($"{path}, {problem}") : text;
    }

    private string ReadProperty(string path, string key)
    {
        try
        {
            return PropertiesText.Parse(UnicodeText.Decode(ReadFile(path))).LastOrDefault(each => each.Key == key).Value
                ?? throw new IOException($"{path} has no key {key}");
        }
        catch (FormatException)
        {
            throw new IOException($"{path} is not a valid properties file");
        }
    }
}
