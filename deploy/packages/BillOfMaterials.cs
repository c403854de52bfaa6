// Writes what a release contains besides the code of Moldau: a bill of materials (CycloneDX), and the notices that the licences require.
//
//   dotnet run BillOfMaterials.cs -- bill VERSION FILE PUBLISHED...
//   dotnet run BillOfMaterials.cs -- notices PUBLISHED...      adds LICENSE and THIRD-PARTY-NOTICES.txt to each folder

#:property PublishAot=false
#:property RunAnalyzersDuringBuild=false

using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Xml.Linq;

switch (args)
{
    case ["bill", var version, var file, .. var programs]:
        File.WriteAllText(
            file,
            Bill.Of(version, PackagesIn(programs)).ToJsonString(new JsonSerializerOptions { WriteIndented = true }) + "\n"
        );
        return 0;
    case ["notices", .. var programs]:
        foreach (string program in programs)
            Notices.AddTo(program, PackagesIn([program]));
        return 0;
    default:
        Console.Error.WriteLine("expected: bill VERSION FILE PUBLISHED..., or notices PUBLISHED...");
        return 2;
}

static Package[] PackagesIn(string[] programs) =>
    [
        .. programs
            .SelectMany(Package.InProgram)
            .Distinct()
            .OrderBy(static each => each.Name, StringComparer.OrdinalIgnoreCase)
            .Select(static each => new Package(each.Name, each.Version)),
    ];

/// <summary>Represents a NuGet package in the program.</summary>
internal sealed class Package
{
    // Packages whose description has only an address or a file.
    private static readonly Dictionary<string, string> KnownLicences = new()
    {
        ["Apache.Arrow"] = "Apache-2.0",
        ["K4os.Compression.LZ4"] = "MIT",
        ["System.Security.Cryptography.ProtectedData"] = "MIT",
    };

    private readonly string folder;
    private readonly XElement description;

    public Package(string name, string version)
    {
        (Name, Version) = (name, version);
        string root = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
        folder = Path.Combine(root, name.ToLowerInvariant(), version.ToLowerInvariant());
        description = XDocument.Load(Path.Combine(folder, $"{name.ToLowerInvariant()}.nuspec")).Root!.Elements().First();
    }

    public string Name { get; }

    public string Version { get; }

    /// <summary>Gets the SPDX identifier of the licence.</summary>
    public string Licence =>
        description
            .Elements()
            .FirstOrDefault(static each => each.Name.LocalName == "license" && (string?)each.Attribute("type") == "expression")
            ?.Value
        ?? KnownLicences.GetValueOrDefault(Name)
        ?? throw new InvalidDataException($"the licence of {Name} is not known: add it to {nameof(KnownLicences)}");

    /// <summary>Gets the copyright notice, or the authors if there is none.</summary>
    public string Copyright => ValueOf("copyright") ?? ValueOf("authors") ?? "";

    /// <summary>Gets the SHA-512 of the package.</summary>
    public string Hash =>
        Convert.ToHexStringLower(Convert.FromBase64String(File.ReadAllText(Directory.GetFiles(folder, "*.nupkg.sha512").Single()).Trim()));

    /// <summary>Gets the notices about code of others in the package. A licence file may have such notices too.</summary>
    public IEnumerable<string> FurtherNotices =>
        Directory
            .GetFiles(folder, "THIRD-PARTY-NOTICES*")
            .Concat(KnownLicences.ContainsKey(Name) ? Directory.GetFiles(folder, "LICENSE*") : [])
            .Select(File.ReadAllText);

    /// <summary>Returns the packages of which a published program contains a part, the runtime among them.</summary>
    public static IEnumerable<(string Name, string Version)> InProgram(string published)
    {
        const string RuntimePrefix = "runtimepack.";
        JsonNode dependencies = JsonNode.Parse(Dependencies.Of(published))!;
        string target = (string)dependencies["runtimeTarget"]!["name"]!;
        return from library in dependencies["libraries"]!.AsObject()
            where (string)library.Value!["type"]! != "project"
            where dependencies["targets"]![target]![library.Key]!["runtime"] is JsonObject { Count: > 0 }
            let name = library.Key.Split('/')
            select (name[0].StartsWith(RuntimePrefix, StringComparison.Ordinal) ? name[0][RuntimePrefix.Length..] : name[0], name[1]);
    }

    private string? ValueOf(string element) =>
        description.Elements().FirstOrDefault(each => each.Name.LocalName == element)?.Value is { Length: > 0 } value ? value : null;
}

/// <summary>Reads the list of a program's libraries, <c>moldau.deps.json</c>.</summary>
internal static class Dependencies
{
    // The SDK's mark in a single-file program. The eight bytes before it are the position of the header that describes its content.
    private static readonly byte[] Mark = Convert.FromHexString("8B1202B96A612038727B930214D7A03213F5B9E6EFAE3318EE3B2DCE24B36AAE");

    /// <summary>Returns the list from inside the program, or from beside it if the program is the portable tool.</summary>
    public static byte[] Of(string published)
    {
        string? program = Array.Find([Path.Combine(published, "moldau"), Path.Combine(published, "moldau.exe")], File.Exists);
        byte[] bytes = program is null ? [] : File.ReadAllBytes(program);
        int mark = bytes.AsSpan().IndexOf(Mark);
        long header = mark < 0 ? 0 : BitConverter.ToInt64(bytes, mark - sizeof(long));
        if (header == 0)
            return File.ReadAllBytes(Path.Combine(published, "moldau.deps.json"));
        // Two numbers for the version, the number of files and an id precede the position and the size of the list.
        using var reader = new BinaryReader(new MemoryStream(bytes) { Position = header + (3 * sizeof(int)) });
        reader.ReadString();
        return bytes.AsSpan((int)reader.ReadInt64(), (int)reader.ReadInt64()).ToArray();
    }
}

/// <summary>Writes a bill of materials in the format of CycloneDX 1.6.</summary>
internal static class Bill
{
    public static JsonObject Of(string version, Package[] packages) =>
        new()
        {
            ["bomFormat"] = "CycloneDX",
            ["specVersion"] = "1.6",
            ["version"] = 1,
            ["metadata"] = new JsonObject { ["component"] = Component("application", "moldau", version, "Apache-2.0") },
            ["components"] = new JsonArray([.. packages.Select(Library)]),
        };

    private static JsonObject Library(Package package)
    {
        JsonObject component = Component("library", package.Name, package.Version, package.Licence);
        string address = $"pkg:nuget/{package.Name}@{package.Version}";
        (component["bom-ref"], component["purl"], component["copyright"]) = (address, address, package.Copyright);
        component["hashes"] = new JsonArray(new JsonObject { ["alg"] = "SHA-512", ["content"] = package.Hash });
        return component;
    }

    private static JsonObject Component(string type, string name, string version, string licence) =>
        new()
        {
            ["type"] = type,
            ["name"] = name,
            ["version"] = version,
            ["licenses"] = new JsonArray(new JsonObject { ["license"] = new JsonObject { ["id"] = licence } }),
        };
}

/// <summary>Writes the copyright notices and licences of the packages.</summary>
internal static class Notices
{
    public static void AddTo(string published, Package[] packages)
    {
        File.Copy(Path.Combine(Folder(), "..", "..", "LICENSE"), Path.Combine(published, "LICENSE"), overwrite: true);
        File.WriteAllText(Path.Combine(published, "THIRD-PARTY-NOTICES.txt"), Of(packages));
    }

    private static string Of(Package[] packages)
    {
        var text = new StringBuilder("Moldau contains the libraries below. The texts of their licences follow the list.\n\n");
        foreach (Package package in packages)
            text.Append($"{package.Name} {package.Version}, {package.Licence}\n  {package.Copyright}\n");
        foreach (string licence in packages.Select(static package => package.Licence).Distinct().Order(StringComparer.Ordinal))
            text.Append($"\n---- {licence} ----\n\n{TextOf(licence)}");
        foreach (string notice in packages.SelectMany(static package => package.FurtherNotices).Distinct())
            text.Append($"\n---- Code of others in these libraries ----\n\n{notice}");
        string declarations = Path.Combine(Folder(), "..", "..", "src", "core", "Moldau.Schemas", "THIRD-PARTY-NOTICES.txt");
        text.Append($"\n---- Code of others in Moldau ----\n\n{File.ReadAllText(declarations)}");
        return text.ToString().ReplaceLineEndings("\n");
    }

    private static string TextOf(string licence) =>
        licence == "Apache-2.0" ? "See the file LICENSE.\n" : File.ReadAllText(Path.Combine(Folder(), "licences", $"{licence}.txt"));

    private static string Folder([CallerFilePath] string path = "") => Path.GetDirectoryName(path)!;
}
