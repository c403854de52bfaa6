using System.Diagnostics;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Text;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Google.Protobuf.Reflection;

namespace Moldau.Schemas.Tests.Protobuf;

/// <summary>Runs Google's compiler, from the package Grpc.Tools, on files in a directory of its own.</summary>
internal sealed class Protoc : IDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("moldau-protoc-");
    private readonly string[] names;

    /// <param name="files">The texts by their names. They can import those of <c>google/protobuf</c>.</param>
    public Protoc(IReadOnlyDictionary<string, string> files)
    {
        names = [.. files.Keys];
        foreach ((string name, string text) in files)
        {
            string path = Path.Combine(directory.FullName, name);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, text);
        }
    }

    private static string WellKnown => Path.Combine(Package("Grpc.Tools"), "build", "native", "include");

    /// <summary>Returns the files of Protobuf, of Google's APIs and of Protovalidate, by their names.</summary>
    public static Dictionary<string, string> PublicFiles() =>
        (
            (string[])
                [
                    WellKnown,
                    Path.Combine(Package("Google.Api.CommonProtos"), "content", "protos"),
                    Path.Combine(Package("ProtoValidate"), "content", "proto"),
                ]
        )
            .SelectMany(static root =>
                Directory
                    .EnumerateFiles(root, "*.proto", SearchOption.AllDirectories)
                    .Select(path => (Path.GetRelativePath(root, path).Replace('\\', '/'), File.ReadAllText(path)))
            )
            .ToDictionary();

    /// <summary>Returns the descriptors by the names of their files.</summary>
    public Dictionary<string, FileDescriptorProto> Compile()
    {
        Run([], "--retain_options", "--descriptor_set_out=set.bin");
        byte[] set = File.ReadAllBytes(Path.Combine(directory.FullName, "set.bin"));
        return FileDescriptorSet.Parser.ParseFrom(set).File.ToDictionary(static file => file.Name);
    }

    /// <summary>Returns descriptors as text with their custom options, sorted where the order has no meaning.</summary>
    public string[] Describe(IEnumerable<FileDescriptorProto> files)
    {
        FileDescriptorSet set = new()
        {
            File = { files.Select(static file => Sort(file.Clone())).OrderBy(static file => file.Name, StringComparer.Ordinal) },
        };
        return Run(set.ToByteArray(), "--decode=google.protobuf.FileDescriptorSet", "google/protobuf/descriptor.proto").Split('\n');
    }

    public void Dispose() => directory.Delete(recursive: true);

    private static FileDescriptorProto Sort(FileDescriptorProto file)
    {
        string[] imports =
        [
            .. file.Dependency.Select(
                (name, index) =>
                    name + (file.PublicDependency.Contains(index) ? " public" : "") + (file.WeakDependency.Contains(index) ? " weak" : "")
            ),
        ];
        file.Dependency.Clear();
        file.PublicDependency.Clear();
        file.WeakDependency.Clear();
        file.Dependency.AddRange(imports.Order(StringComparer.Ordinal));
        Sort(file.MessageType, file.EnumType, file.Extension);
        // Empty braces behind a method leave empty options.
        foreach (MethodDescriptorProto method in file.Service.SelectMany(static service => service.Method))
            method.Options ??= new MethodOptions();
        return file;
    }

    private static void Sort(
        RepeatedField<DescriptorProto> messages,
        RepeatedField<EnumDescriptorProto> enums,
        RepeatedField<FieldDescriptorProto> extensions
    )
    {
        Sort(messages, static message => message.Name);
        SortFields(extensions);
        foreach (EnumDescriptorProto choice in enums)
        {
            Sort(choice.Value, static constant => constant.Name);
            Sort(choice.ReservedRange, static range => $"{range.Start}");
            Sort(choice.ReservedName, static name => name);
        }

        foreach (DescriptorProto message in messages)
        {
            OneofDescriptorProto[] oneOfs = [.. message.OneofDecl];
            Sort(message.OneofDecl, static oneOf => oneOf.Name);
            foreach (FieldDescriptorProto field in message.Field.Where(static field => field.HasOneofIndex))
                field.OneofIndex = message.OneofDecl.IndexOf(oneOfs[field.OneofIndex]);
            SortFields(message.Field);
            Sort(message.ReservedRange, static range => $"{range.Start}");
            Sort(message.ExtensionRange, static range => $"{range.Start}");
            Sort(message.ReservedName, static name => name);
            Sort(message.NestedType, message.EnumType, message.Extension);
        }
    }

    // Whether the usual JSON name is written out depends on the language.
    private static void SortFields(RepeatedField<FieldDescriptorProto> fields)
    {
        Sort(fields, static field => field.Name);
        foreach (FieldDescriptorProto field in fields.Where(static field => !field.HasJsonName))
            field.JsonName = string.Concat(
                field
                    .Name.Split('_')
                    .Select(static (word, index) => index == 0 || word.Length == 0 ? word : char.ToUpperInvariant(word[0]) + word[1..])
            );
    }

    private static void Sort<T>(RepeatedField<T> items, Func<T, string> key)
    {
        T[] sorted = [.. items.OrderBy(key, StringComparer.Ordinal)];
        items.Clear();
        items.AddRange(sorted);
    }

    private string Run(byte[] input, params string[] arguments)
    {
        string platform =
            OperatingSystem.IsWindows() ? "windows_x64"
            : OperatingSystem.IsMacOS() ? "macosx_x64"
            : RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "linux_arm64"
            : "linux_x64";
        ProcessStartInfo start = new(
            Path.Combine(Package("Grpc.Tools"), "tools", platform, "protoc"),
            ["-I.", $"-I{WellKnown}", .. arguments.Union(names)]
        )
        {
            WorkingDirectory = directory.FullName,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = Encoding.UTF8,
        };
        using Process process = Process.Start(start)!;
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        Task<string> errors = process.StandardError.ReadToEndAsync();
        using (Stream target = process.StandardInput.BaseStream)
            target.Write(input);
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, string.Join('\n', errors.Result.Split('\n').Where(static line => !line.Contains("warning:"))));
        return output.Result;
    }

    private static string Package(string name) =>
        typeof(Protoc).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(each => each.Key == name).Value!;
}
