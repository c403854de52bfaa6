using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Deployment.Charts;

/// <summary>
/// Gives the containers of a pod their files and variables. Mount paths become folders of the pod, and each host and port a port on
/// loopback; nothing else in the arguments and files changes.
/// </summary>
internal sealed partial class PodSandbox(Kubelet kubelet, JsonNode pod)
{
    private readonly string root = Path.Combine(kubelet.Folder, "pods", pod.Text("metadata", "uid"));
    private readonly Dictionary<string, string> written = [];

    private readonly Dictionary<string, string> mounts = pod.Items("spec", "containers")
        .SelectMany(static container => container.Items("volumeMounts"))
        .ToDictionary(static mount => mount.Text("name"), static mount => mount.Text("mountPath"));

    /// <summary>Creates or updates the volumes. Returns false while an object or a key that they need is missing.</summary>
    public async Task<bool> MountAsync()
    {
        foreach (JsonNode volume in pod.Items("spec", "volumes"))
        {
            string path = root + mounts[volume.Text("name")];
            if (volume.At("persistentVolumeClaim") is { } claim)
                MountClaim(path, Path.Combine(kubelet.Folder, "claims", claim.Text("claimName")));
            else
                Directory.CreateDirectory(path);
            JsonNode[] sources = [volume, .. volume.Items("projected", "sources")];
            foreach (JsonNode source in sources)
            {
                if (
                    !await ProjectAsync("secrets", source.At("secret"), path)
                    || !await ProjectAsync("configmaps", source.At("configMap"), path)
                )
                    return false;
            }
        }

        return true;
    }

    /// <summary>Returns the process of a container.</summary>
    public async Task<ProcessStartInfo> DescribeAsync(JsonNode container)
    {
        Assert.Null(container.At("command"));
        Dictionary<string, string> variables = await VariablesOfAsync(container);
        List<string> arguments = [];
        // The process list of a machine shows arguments to all its users.
        foreach (JsonNode secret in container.Items("env").Where(static each => each.At("valueFrom", "secretKeyRef") is not null))
            Assert.DoesNotContain($"$({secret.Text("name")})", container.Text("args"), StringComparison.Ordinal);
        foreach (JsonNode argument in container.Items("args"))
            arguments.Add(Translate(await ResolveServiceAsync(Expand(argument.Text(), variables))));
        return Describe(arguments, variables);
    }

    /// <summary>Returns a process in a container, as of a hook or of <c>kubectl exec</c>. Kubernetes expands no variables in it.</summary>
    public async Task<ProcessStartInfo> DescribeAsync(JsonNode container, IReadOnlyList<string> command)
    {
        Assert.Equal("/app/moldau", command[0]);
        return Describe(command.Skip(1), await VariablesOfAsync(container));
    }

    private ProcessStartInfo Describe(IEnumerable<string> arguments, Dictionary<string, string> variables)
    {
        Dictionary<string, string> environment = variables.ToDictionary(static pair => pair.Key, pair => Translate(pair.Value));
        environment["HOME"] = Path.Combine(root, "home");
        return ChildProcess.Describe(MoldauCli.Executable, arguments, environment);
    }

    private static string Expand(string text, Dictionary<string, string> variables) =>
        Reference().Replace(text, match => match.Value == "$$" ? "$" : variables.GetValueOrDefault(match.Groups[1].Value, match.Value));

    private static void MountClaim(string path, string target)
    {
        // A new volume is the root of a file system, and so not empty.
        Directory.CreateDirectory(Path.Combine(target, "lost+found"));
        Directory.GetParent(path)!.Create();
        if (!Directory.Exists(path))
            Directory.CreateSymbolicLink(path, target);
    }

    // As in Kubernetes, a file is a link into a hidden folder, and is replaced in one step.
    private async Task<bool> ProjectAsync(string kind, JsonNode? source, string folder)
    {
        if (source is null)
            return true;
        if (await kubelet.Plane.ReadAsync(kind, source.Text("name") + source.Text("secretName")) is not { } data)
            return false;
        (string Key, string Path)[] items = source.Items("items") is { Length: > 0 } chosen
            ? [.. chosen.Select(static item => (item.Text("key"), item.Text("path")))]
            : [.. data.Keys.Select(static key => (key, key))];
        foreach ((string key, string name) in items)
        {
            string path = Path.Combine(folder, name);
            if (!data.TryGetValue(key, out string? text))
                return false;
            if (written.GetValueOrDefault(path) == text)
                continue;
            string hidden = Directory.CreateDirectory(Path.Combine(folder, $"..{Guid.NewGuid():N}")).FullName;
            await File.WriteAllTextAsync(Path.Combine(hidden, name), kind == "secrets" ? text : Translate(text));
            File.Move(File.CreateSymbolicLink($"{hidden}.link", Path.Combine(hidden, name)).FullName, path, overwrite: true);
            written[path] = text;
        }

        return true;
    }

    private async Task<Dictionary<string, string>> VariablesOfAsync(JsonNode container)
    {
        Dictionary<string, string> variables = [];
        foreach (JsonNode source in container.Items("envFrom"))
        {
            foreach ((string name, string value) in await SecretAsync(source.At("secretRef")))
                variables[name] = value;
        }

        foreach (JsonNode variable in container.Items("env"))
            variables[variable.Text("name")] =
                variable.At("valueFrom", "secretKeyRef") is { } secret ? (await SecretAsync(secret))[secret.Text("key")]
                : variable.At("valueFrom", "fieldRef") is { } field ? pod.Text("metadata", "labels", field.Text("fieldPath").Split('\'')[1])
                : Expand(variable.Text("value"), variables);
        return variables;
    }

    private async Task<Dictionary<string, string>> SecretAsync(JsonNode? reference) =>
        await kubelet.Plane.ReadAsync("secrets", reference.Text("name")) ?? throw new InvalidOperationException($"no Secret {reference}");

    // A Service stands for the first pod that it selects, which an update replaces last.
    private async Task<string> ResolveServiceAsync(string argument)
    {
        if (ServiceUrl().Match(argument) is not { Success: true } url)
            return argument;
        JsonNode? service = await kubelet.Plane.GetAsync($"{ControlPlane.Core}/services/{url.Groups["name"]}");
        string target = service.Items("spec", "ports").Single(port => port.Text("port") == url.Groups["port"].Value).Text("targetPort"),
            selector = string.Join(',', service.Map("spec", "selector").Select(static label => $"{label.Key}={label.Value}"));
        JsonNode first = (await kubelet.Plane.GetAsync($"{ControlPlane.Core}/pods?labelSelector={selector}")).Items("items")[0];
        string address = kubelet.PodOf(first.Text("metadata", "name")).AddressOf(target);
        return argument.Replace(url.Value, $"https://{address}", StringComparison.Ordinal);
    }

    private string Translate(string text) =>
        Address()
            .Replace(Regex.Replace(text, $@"(?<![\w./-])({string.Join('|', mounts.Values)})\b", mount => root + mount.Value), address =>
                kubelet.Network.Translate(pod.Text("metadata", "name"), address.Value)
            );

    [GeneratedRegex(@"\$\$|\$\(([^)]*)\)")]
    private static partial Regex Reference();

    [GeneratedRegex(@"(0\.0\.0\.0|[a-z0-9.-]+\.(svc|example)):[0-9]+")]
    private static partial Regex Address();

    [GeneratedRegex($@"https://(?<name>[a-z0-9-]+)\.{ControlPlane.Namespace}\.svc:(?<port>[0-9]+)")]
    private static partial Regex ServiceUrl();
}
