"""A copy of the lock service fetches Kiwi from a local git URL, builds it from nothing, and runs."""
import os
import shutil
import tempfile

from kiwi.check import expect_equal, run
from kiwi.consumer import ROOT, configure, git_url_of_this_tree, output_of


def main(_):
    with tempfile.TemporaryDirectory(prefix="kiwi-test-", dir=os.environ.get("KIWI_TEST_DIR") or None) as folder:
        project = shutil.copytree(os.path.join(ROOT, "examples", "lock_service"), os.path.join(folder, "application"))
        build = configure(project, "-DKIWI_GIT_URL=" + git_url_of_this_tree(folder), "-DCMAKE_UNITY_BUILD=ON")
        output_of("ninja", "-C", build, "-j", str(os.cpu_count()))
        programs = output_of("find", "_deps/kiwi-build", "-type", "f", "-executable", cwd=build)
        expect_equal(programs, "", "programs of Kiwi")
        print(output_of(os.path.join(build, "lock_service"), os.path.join(folder, "data")), end="")


if __name__ == "__main__":
    run(main)
