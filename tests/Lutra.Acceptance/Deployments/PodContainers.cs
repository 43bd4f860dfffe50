using System.Collections.Concurrent;
using System.Text;
using System.Text.RegularExpressions;
using k8s;
using k8s.Models;

namespace Lutra.Acceptance.Deployments;

/// <summary>Turns a pod's specification into a container, with its environment and volumes. Each claim is a directory.</summary>
internal sealed partial class PodContainers(IKubernetes api, string directory)
{
    /// <summary>The group that owns ReadWriteMany volumes. As with NFS, fsGroup does not change it.</summary>
    public const int SharedVolumeGroup = 2000;

    /// <summary>The program of each image that can be pulled.</summary>
    public ConcurrentDictionary<string, string[]> Images { get; } = new() { [$"lutra:{LutraVersion.Text}"] = LutraProcess.Program };

    /// <summary>The directory of the hosts file.</summary>
    public string Names { get; } = Directory.CreateDirectory(Path.Combine(directory, "names")).FullName;

    public static string Expand(string text, Dictionary<string, string> variables) =>
        Reference().Replace(text, found => variables.GetValueOrDefault(found.Groups[1].Value, found.Value));

    /// <summary>Null while the image is unknown or a claim is being deleted. Throws while a secret or claim is missing.</summary>
    public async Task<Container?> CreateAsync(V1Pod pod, string[] network)
    {
        var (spec, security) = (pod.Spec.Containers.Single(), pod.Spec.SecurityContext);
        Assert.Null(spec.Command);
        if (!Images.TryGetValue(spec.Image, out var program))
            return null;
        var container = new Container(Path.Combine(directory, "root"), network)
        {
            Program = program,
            User = $"{security.RunAsUser}:{security.RunAsGroup}",
            SupplementaryGroups = [security.FsGroup, .. security.SupplementalGroups ?? []],
            Mounts = [(Names, "/names", true)],
        };
        foreach (var variable in spec.Env)
            container.Variables[variable.Name] = variable.ValueFrom is { } source ? await ValueAsync(pod, source) : Expand(variable.Value, container.Variables);
        foreach (var mount in spec.VolumeMounts)
        {
            if (await VolumeAsync(pod, pod.Spec.Volumes.Single(volume => volume.Name == mount.Name)) is not var (path, isShared))
                return null;
            await (isShared
                ? LutraProcess.SucceedAsync("chgrp", $"{SharedVolumeGroup}", path)
                : LutraProcess.SucceedAsync("chgrp", "-R", $"{security.FsGroup}", path));
            await LutraProcess.SucceedAsync("chmod", "2770", path);
            container.Mounts.Add((path, mount.MountPath, mount.ReadOnlyProperty == true));
        }

        foreach (var init in pod.Spec.InitContainers ?? [])
        {
            Assert.Equal(spec.Image, init.Image);
            var mounts = init.VolumeMounts.Select(mount => container.Mounts.Single(made => made.Target == mount.MountPath));
            var capabilities = string.Concat(init.SecurityContext.Capabilities.Add.Select(name => $",+{name.ToLowerInvariant()}"));
            await (container with { User = $"{init.SecurityContext.RunAsUser}:{security.RunAsGroup}", Mounts = [.. mounts] })
                .ExecAsync(["setpriv", $"--bounding-set=-all{capabilities}", .. InImage(init.Command)]);
        }

        return container;
    }

    // The root directory of a container has only /usr.
    private static string[] InImage(IList<string> command) => ["/usr/bin/env", "PATH=/usr/bin", .. command];

    private async Task<string> ValueAsync(V1Pod pod, V1EnvVarSource source) => source switch
    {
        { FieldRef.FieldPath: "metadata.name" } => pod.Name(),
        { FieldRef.FieldPath: "metadata.namespace" } => pod.Namespace(),
        { ConfigMapKeyRef: { } map } => (await api.CoreV1.ReadNamespacedConfigMapAsync(map.Name, pod.Namespace())).Data[map.Key],
        { SecretKeyRef: { } secret } => Encoding.UTF8.GetString((await api.CoreV1.ReadNamespacedSecretAsync(secret.Name, pod.Namespace())).Data[secret.Key]),
        _ => throw new NotSupportedException(KubernetesJson.Serialize(source)),
    };

    private async Task<(string Path, bool IsShared)?> VolumeAsync(V1Pod pod, V1Volume volume)
    {
        if (volume.PersistentVolumeClaim is { } reference)
        {
            var claim = await api.CoreV1.ReadNamespacedPersistentVolumeClaimAsync(reference.ClaimName, pod.Namespace());
            if (claim.DeletionTimestamp() is not null)
                return null;
            var root = Directory.CreateDirectory(Path.Combine(directory, claim.Uid(), "lost+found")).Parent!.FullName;
            return (root, claim.Spec.AccessModes.Contains("ReadWriteMany"));
        }

        var path = Directory.CreateDirectory(Path.Combine(directory, pod.Uid(), volume.Name)).FullName;
        if (volume.Secret is { } secret)
            await WriteSecretAsync(secret.SecretName, secret.Items, secret.DefaultMode);

        // The pods of 0.2.0 also get a service account's token, which they do not use.
        foreach (var source in volume.Projected?.Sources.Where(each => each.Secret is not null) ?? [])
            await WriteSecretAsync(source.Secret.Name, source.Secret.Items, volume.Projected!.DefaultMode);
        return (path, false);

        async Task WriteSecretAsync(string name, IList<V1KeyToPath>? items, int? mode)
        {
            var data = (await api.CoreV1.ReadNamespacedSecretAsync(name, pod.Namespace())).Data;
            foreach (var item in items ?? [.. data.Keys.Select(key => new V1KeyToPath { Key = key, Path = key })])
            {
                var file = Path.Combine(path, item.Path);
                Directory.CreateDirectory(Path.GetDirectoryName(file)!);
                await File.WriteAllBytesAsync(file, data[item.Key]);
                await LutraProcess.SucceedAsync("chmod", Convert.ToString(mode!.Value, 8), file);
            }
        }
    }

    [GeneratedRegex(@"\$\((\w+)\)")]
    private static partial Regex Reference();
}
